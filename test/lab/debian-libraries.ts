import { output } from './command.ts'

const folder = `/lib/${process.arch === 'arm64' ? 'aarch64' : 'x86_64'}-linux-gnu`

/**
 * The paths of the shared libraries that these programs of Debian need, with the loader. This machine may prefer other
 * copies, such as the libstdc++ of a newer GCC, but the loader of an image or of a virtual machine would not find them.
 */
export async function debianLibraries(programs: string[]): Promise<string[]> {
  const listing = await output(['ldd', ...programs], { env: { LD_LIBRARY_PATH: folder } })
  return [...new Set(listing.match(/\/\S+(?= \(0x)/g))]
}
