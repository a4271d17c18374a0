import { readdir, readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'

/**
 * The CNI library caches each sandbox's result without flushing it. After a power cut the file can be empty or incomplete,
 * and containerd then never stops that sandbox. A missing result is no error.
 */
export async function removeBrokenCniResults(directory = '/var/lib/cni/results'): Promise<void> {
  for (const name of await readdir(directory).catch(() => [])) {
    if (!name.startsWith('skein-') && !name.startsWith('cni-loopback-')) continue
    const path = join(directory, name)
    try {
      JSON.parse(await readFile(path, 'utf8'))
    } catch (error) {
      if (error instanceof SyntaxError) await rm(path, { force: true })
    }
  }
}
