const maxLinesPerFailure = 8

const entities: Record<string, string> = { lt: '<', gt: '>', quot: '"', apos: "'", amp: '&' }

/** The text that stands in an attribute or element of XML. */
export function decode(text: string): string {
  return text.replace(/&(?:#(x?[\da-fA-F]+)|(\w+));/g, (whole, code, name) =>
    code ? String.fromCodePoint(Number(code.replace('x', '0x'))) : (entities[name] ?? whole),
  )
}

export const attribute = (tag: string, name: string): string =>
  decode(new RegExp(`\\b${name}="([^"]*)"`).exec(tag)?.[1] ?? '')

/**
 * The failed tests of a JUnit report as bun:test writes it, each as a few lines: where it stands, its name, and what
 * went wrong. A long run's output is often kept by its end only; these are printed there.
 */
export function failuresOf(xml: string): string[] {
  const failures: string[] = []
  for (const [, test = '', failure = '', text = ''] of xml.matchAll(
    /<testcase\b([^>]*[^/])>\s*<failure\b([^>]*?)(?:\/>|>([^<]*)<\/failure>)/g,
  )) {
    const what = decode(text) || attribute(failure, 'message')
    const lines = what.split('\n').filter((line) => line.trim() !== '')
    const head = `${attribute(test, 'file')}:${attribute(test, 'line')} ${attribute(test, 'name')}`
    failures.push([head, ...lines.slice(0, maxLinesPerFailure).map((line) => `    ${line.trim()}`)].join('\n'))
  }
  return failures
}
