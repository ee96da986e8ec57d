/** `rossoctl sign`: signs an agent card with an X.509-SVID that is read from files. It needs no cluster. */

import { stat } from 'node:fs/promises';
import type { JsonObject } from '../../encoding/strict-json.ts';
import { cardLimits } from '../../signature/document.ts';
import { certificatesOf, SignError, type Signed, signCard } from '../../signature/sign.ts';
import { type Arguments, cardFile, required, valueOf } from '../arguments.ts';
import { CliError, exitCodes } from '../cli-error.ts';
import type { Terminal } from '../command.ts';
import { readCardFile, readInput, refuseRepeatedStdin, writeOutput } from '../input/files.ts';

export async function run(given: Arguments, terminal: Terminal): Promise<number> {
  const card = cardFile(given);
  const keyFile = required(given, 'key', 'the file with the private key');
  const chainFile = required(given, 'chain', 'the file with the certificates');
  refuseRepeatedStdin([card, keyFile, chainFile]);
  const output = valueOf(given, 'output');
  await refuseToOverwrite(output, { key: keyFile, chain: chainFile });
  const body = await readCardFile(card, terminal);
  const key = await readInput(keyFile, terminal.stdin);
  const chain = await readInput(chainFile, terminal.stdin);
  const signed = attempted(() =>
    signCard(body, { key: key.text, chain: chain.text, replace: !given.switches.has('add') }),
  );
  if (signed instanceof SignError) {
    const message = `${{ card, key: keyFile, chain: chainFile }[signed.subject]}: ${signed.message}`;
    if (signed.isUnreadable) throw new CliError(message);
    terminal.err(`rossoctl: ${message}`);
    return exitCodes.denied;
  }
  const text = textOf(signed.card);
  if (text === undefined) {
    terminal.err(
      `rossoctl: ${card}: the signed card is larger than ${cardLimits.bytes} bytes, and no verifier reads it; make it smaller`,
    );
    return exitCodes.denied;
  }
  const warnings = [...signed.warnings, ...dateWarnings(chain.text), ...sizeWarning(signed.card)];
  for (const warning of warnings) terminal.err(`warning: ${warning}`);
  await writeOutput(output ?? '-', text, terminal);
  return exitCodes.ok;
}

/** Rejects an `--output` that names the key or the chain, which would be lost if it were overwritten. */
async function refuseToOverwrite(output: string | undefined, inputs: Readonly<Record<string, string>>): Promise<void> {
  const fileId = output === undefined ? undefined : await fileIdOf(output);
  if (fileId === undefined) return;
  for (const [flag, file] of Object.entries(inputs)) {
    if ((await fileIdOf(file)) !== fileId) continue;
    throw new CliError(`--output: ${output} is the file of --${flag}, which would be lost; name another`);
  }
}

/** Identifies a file by device and inode, so that links compare equal. Undefined if it does not exist. */
async function fileIdOf(file: string): Promise<string | undefined> {
  const stats = await stat(file).catch(() => undefined);
  return stats && `${stats.dev}/${stats.ino}`;
}

/**
 * Serialises the card with indentation if that fits the verifiers' size limit, and otherwise compactly. Returns
 * undefined if neither fits.
 */
function textOf(card: JsonObject): string | undefined {
  return [JSON.stringify(card, undefined, 2), JSON.stringify(card)]
    .map((text) => `${text}\n`)
    .find((text) => Buffer.byteLength(text) <= cardLimits.bytes);
}

/** The largest card that the operator stores in a status. */
const maxStoredBytes = 256 * 1024;

function sizeWarning(card: JsonObject): readonly string[] {
  if (Buffer.byteLength(JSON.stringify(card)) <= maxStoredBytes) return [];
  return [`the card is larger than ${maxStoredBytes} bytes: the operator verifies it, but does not store it`];
}

function attempted(sign: () => Signed): Signed | SignError {
  try {
    return sign();
  } catch (error) {
    if (error instanceof SignError) return error;
    throw error;
  }
}

function dateWarnings(chain: string): readonly string[] {
  const now = Date.now();
  return certificatesOf(chain).flatMap(({ notBefore, notAfter }, index) => {
    const which = index === 0 ? 'the certificate' : `certificate ${index + 1} of the chain`;
    if (now > notAfter)
      return [`${which} expired at ${new Date(notAfter).toISOString()}: nobody will verify this card`];
    return now < notBefore ? [`${which} is valid only from ${new Date(notBefore).toISOString()} on`] : [];
  });
}
