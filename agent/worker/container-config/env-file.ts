/**
 * The value of a variable in a file that a container of the pod has written; undefined where it has none, or an empty one.
 * Lines are `NAME='any text'`, comments and blank; a value may have several lines. Throws for anything else before it.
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
    // What stands behind a space is none, as in a shell.
    if (found === name) return value || undefined
    at = assignment.lastIndex
  }
  return undefined
}
