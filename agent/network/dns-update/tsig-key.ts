export interface TsigKey {
  name: string
  algorithm: string
  secret: Buffer
}

/** Reads the output of BIND's `tsig-keygen`, or `ALGORITHM:NAME:SECRET`. The error does not quote the text. */
export function parseTsigKey(text: string): TsigKey {
  const statements = statementsOf(text)
  const valuesOf = (keyword: string) =>
    statements.filter(([first]) => first === keyword).map((words) => words.slice(1).join(''))
  if (valuesOf('algorithm').length > 1)
    throw new Error('expected one TSIG key, but found several: copy the key for Skein to a file of its own')
  const parts = statements.length > 0 ? ['algorithm', 'key', 'secret'].flatMap(valuesOf) : shortFormOf(text)
  const [algorithm = '', name = '', wrapped = ''] = parts.length === 3 ? parts : []
  // dnssec-keygen writes a long secret with spaces.
  const secret = wrapped.replace(/\s/g, '')
  const labels = name.toLowerCase().replace(/\.$/, '').split('.')
  if (/^hmac-md5/i.test(algorithm))
    throw new Error('expected a TSIG key with SHA, because HMAC-MD5 is insecure: create a key with tsig-keygen')
  if (
    !/^hmac-sha(?:1|224|256|384|512)$/i.test(algorithm) ||
    !labels.every((label) => /^[\w-]{1,63}$/.test(label)) ||
    !/^[A-Za-z0-9+/]+={0,2}$/.test(secret)
  )
    throw new Error('expected a TSIG key as tsig-keygen writes it, or hmac-sha256:NAME:SECRET')
  return { name: labels.join('.'), algorithm: algorithm.toLowerCase(), secret: Buffer.from(secret, 'base64') }
}

/** Here `//` begins a comment only before white space, because a line of a wrapped secret can begin with it too. */
function shortFormOf(text: string): string[] {
  const lines = text.split('\n').map((line) => ` ${line}`.split(/#|\s\/\/\s/)[0])
  return lines.join('').trim().split(':')
}

/** The words of each finished statement, without their quotes and without BIND's three kinds of comment. */
function statementsOf(text: string): string[][] {
  const statements: string[][] = [[]]
  for (const [token, quoted] of text.matchAll(/"([^"]*)"|(?:#|\/\/).*|\/\*[\s\S]*?(?:\*\/|$)|[{};]|[^\s"{};#]+/g)) {
    if (/^[{};]/.test(token)) statements.push([])
    else if (!/^(?:#|\/[/*])/.test(token)) statements.at(-1)!.push(quoted ?? token)
  }
  return statements.slice(0, -1)
}
