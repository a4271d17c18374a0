/** Reads the build information that Go 1.18 and later store in a program, as `go version -m` does. */

export interface GoModule {
  path: string
  version: string
}

/** The marker, the size of a pointer, and the flag for inline strings. */
const header = Buffer.from('\xff Go buildinf:\x08\x02', 'latin1')
const headerBytes = 32

/** The modules linked into a program, with the standard library as `stdlib`. Empty for any other file. */
export function goModulesOf(program: Buffer): GoModule[] {
  const start = program.indexOf(header)
  if (start < 0) return []
  let offset = start + headerBytes
  const readString = (): string => {
    let length = 0
    for (let shift = 0, byte = 0x80; byte >= 0x80; shift += 7) {
      byte = program.readUInt8(offset++)
      length += (byte & 0x7f) * 2 ** shift
    }
    offset += length
    return program.toString('latin1', offset - length, offset)
  }
  const modules = [{ path: 'stdlib', version: readString().split(' ')[0]!.replace(/^go/, '') }]
  for (const line of readString().split('\n')) {
    const [kind, path = '', version = ''] = line.split('\t')
    // A replacement follows the module that it replaces.
    if (kind === '=>') modules.pop()
    if (kind === 'mod' || kind === 'dep' || kind === '=>') modules.push({ path, version })
  }
  return modules.filter(({ version }) => /^v?\d/.test(version))
}
