/** Reading unit files as systemd does, see systemd.syntax(7) and systemd.service(5). People edit them by hand. */

export interface Directive {
  section: string
  /** `Key=value`, on one line. */
  line: string
}

/** The assignments of a unit file or drop-in, in order. */
export function directivesOf(text: string): Directive[] {
  const lines = text.split(/\r?\n/).filter((line) => !/^\s*[#;]/.test(line))
  // A line that ends in a backslash continues, unless that backslash is itself escaped.
  const joined = lines.join('\n').replace(/\\[\\\n]/g, (escaped) => (escaped.endsWith('\n') ? ' ' : escaped))
  const directives: Directive[] = []
  let section = ''
  for (const line of joined.split('\n').map((each) => each.trim())) {
    const [key = '', ...value] = line.split('=')
    if (line.startsWith('[')) section = line.slice(1, -1)
    else if (value.length > 0) directives.push({ section, line: `${key.trim()}=${value.join('=').trim()}` })
  }
  return directives
}

/** The value of the last ExecStart; undefined if the file sets none. */
export function execStartOf(text: string): string | undefined {
  const found = directivesOf(text).findLast(
    ({ section, line }) => section === 'Service' && line.startsWith('ExecStart='),
  )
  return found?.line.slice('ExecStart='.length)
}

/** Whether systemd fills in variables or specifiers, so that the file alone does not give the command. */
export function hasExpansions(execStart: string): boolean {
  return /[$%]/.test(execStart.replace(/\$\$|%%/g, ''))
}

const escapes: Record<string, string> = { s: ' ', t: '\t', n: '\n' }

/** The words of an ExecStart value, without quotes and escapes. */
export function commandWords(execStart: string): string[] {
  const words = execStart.match(/(?:"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|\\.|\S)+/g) ?? []
  const unquoted = (word: string) =>
    word.replace(/"((?:\\.|[^"\\])*)"|'((?:\\.|[^'\\])*)'|\\./g, (all, double, single) => double ?? single ?? all)
  return words.map((word) =>
    unquoted(word)
      .replace(/\\(x[\da-f]{2}|.)/gi, (_, code: string) =>
        code.length > 1 ? String.fromCharCode(Number.parseInt(code.slice(1), 16)) : (escapes[code] ?? code),
      )
      .replace(/([$%])\1/g, '$1'),
  )
}
