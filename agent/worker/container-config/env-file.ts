/**
 * Reads a variable from an env file written by one of the pod's containers; undefined if it is missing or empty. Lines
 * are `NAME='any text'`, comments or blank, and a value may span lines. Throws on invalid syntax before the variable.
 * Upstream: pkg/kubelet/util/env.
 */
export function readEnvFileVariable(text: string, name: string): string | undefined {
  const blank = /[ \t]*(?:#[^\n]*)?(?:\n|$)/y
  const assignment = /[ \t]*([^\s=][^=\n]*)=(?:'([^']*)'[ \t]*(?:#[^\n]*)?|[ \t][^\n]*)(?:\n|$)/y
  const rest = text.replaceAll('\r\n', '\n')
  let at = 0
  while (at < rest.length) {
    blank.lastIndex = at
    assignment.lastIndex = at
    if (blank.test(rest)) {
      at = blank.lastIndex
      continue
    }
    const [, found, value] = assignment.exec(rest) ?? []
    if (found === undefined || /\s$/.test(found)) {
      const line = rest.slice(0, at).split('\n').length
      throw new Error(`invalid environment variable format at line ${line}: it must be NAME='value'`)
    }
    // As in a shell, text after a space is not part of the value.
    if (found === name) return value || undefined
    at = assignment.lastIndex
  }
  return undefined
}
