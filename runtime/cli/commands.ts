/**
 * The list of commands, from which `--help`, the reference and shell completion are generated. Each command has a folder
 * of its name, where `help.ts` declares the flags and help text and `run.ts` does the work. The three commands that work
 * on a project are in `stacks/commands/`.
 */

import { image, init, synth } from '../../stacks/commands/help.ts';
import { call } from './call/help.ts';
import type { Command } from './command.ts';
import { completion } from './completion/help.ts';
import { config } from './config/help.ts';
import { dashboard } from './dashboard/help.ts';
import { doctor } from './doctor/help.ts';
import { enrol } from './enrol/help.ts';
import { explain } from './explain/help.ts';
import { inject } from './inject/help.ts';
import { prepareRealm } from './prepare-realm/help.ts';
import { proxyStatus } from './proxy-status/help.ts';
import { quarantine } from './quarantine/help.ts';
import { release } from './release/help.ts';
import { sign } from './sign/help.ts';
import { status } from './status/help.ts';
import { uninstall } from './uninstall/help.ts';
import { verify } from './verify/help.ts';
import { why } from './why/help.ts';

/** The commands, in the order in which `rossoctl --help` lists them. */
export const commands: readonly Command[] = [
  init,
  image,
  synth,
  call,
  inject,
  explain,
  status,
  dashboard,
  proxyStatus,
  config,
  doctor,
  why,
  enrol,
  quarantine,
  release,
  prepareRealm,
  verify,
  sign,
  uninstall,
  completion,
];
