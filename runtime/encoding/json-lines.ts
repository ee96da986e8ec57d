/** Splits a byte stream into the JSON values of its lines. */

const newline = 0x0a;
/** etcd limits objects to 1.5 MiB, so no valid watch event comes near this. */
const longestEvent = 16 * 1024 * 1024;

/** A line is invalid JSON or too long. */
export class MalformedLine extends Error {
  readonly code = 'WATCH_MALFORMED';
}

/** Returns a function that consumes chunks and calls `onValue` for each complete, non-empty line. */
export function createLineParser(
  onValue: (value: unknown) => void,
  longestLine = longestEvent,
): (chunk: Buffer) => void {
  let rest: Buffer[] = [];
  let restLength = 0;
  const tooLong = () => new MalformedLine(`a line of more than ${longestLine} bytes`);
  const emit = (end: Buffer): void => {
    const line = rest.length === 0 ? end : Buffer.concat([...rest, end]);
    rest = [];
    restLength = 0;
    if (line.length > longestLine) throw tooLong();
    if (line.length > 0) onValue(parse(line));
  };
  return (chunk) => {
    let from = 0;
    for (let at = chunk.indexOf(newline); at >= 0; at = chunk.indexOf(newline, from)) {
      emit(chunk.subarray(from, at));
      from = at + 1;
    }
    if (from === chunk.length) return;
    rest.push(chunk.subarray(from));
    restLength += chunk.length - from;
    if (restLength > longestLine) throw tooLong();
  };
}

function parse(line: Buffer): unknown {
  try {
    return JSON.parse(line.toString('utf8'));
  } catch (cause) {
    throw new MalformedLine(`a line of ${line.length} bytes is not JSON`, { cause });
  }
}
