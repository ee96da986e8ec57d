/** Prints the agent's response for `rossoctl call` as it arrives. */

import { plainText } from '../../encoding/plain-text.ts';
import type { Terminal } from '../command.ts';
import type { PodReport } from './program.ts';

export interface Printer {
  print(report: PodReport): void;
  end(): void;
  /** The HTTP status, or 0 before the response has begun. */
  status(): number;
}

/**
 * On a terminal, the printer removes control characters and ends the last line. Otherwise it passes the text on
 * unchanged.
 */
export function createPrinter(
  terminal: Terminal,
  how: { readonly printsHead: boolean; readonly isScreen: boolean },
): Printer {
  const decoder = new TextDecoder('utf-8', { ignoreBOM: true });
  let [status, isLineOpen, isGarbled] = [0, false, false];

  function write(text: string): void {
    if (text === '') return;
    isGarbled ||= text.includes('\uFFFD');
    isLineOpen = !text.endsWith('\n');
    terminal.out(how.isScreen ? text.replaceAll(/[^\P{Cc}\n\t]/gu, '') : text);
  }

  return {
    print: (report) => {
      if (report.kind === 'body') write(decoder.decode(Buffer.from(report.data, 'base64'), { stream: true }));
      if (report.kind !== 'head') return;
      ({ status } = report);
      const line = plainText(`HTTP ${status} ${report.statusText}`);
      const headers = report.headers.map((part, index) => (index % 2 === 0 ? `${part}: ` : `${part}\n`));
      if (how.printsHead) write(`${line}\n${headers.join('')}\n`);
      else if (status >= 300) terminal.err(line);
    },
    status: () => status,
    end: () => {
      write(decoder.decode());
      if (how.isScreen && isLineOpen) write('\n');
      if (isGarbled) terminal.err('warning: the answer is not UTF-8 text, so some of its bytes were replaced');
    },
  };
}
