import { readPrivateFile, writePrivateFile } from '../../../../mesh/identity/private-file.ts'
import type { Situation } from './plan.ts'

const maxFiles = 2000

/** For each file, the version in the cluster that this node's copy last matched. Stored on the node as JSON pairs. */
export class BaseVersions {
  private constructor(
    private readonly path: string,
    readonly byFile: Map<string, string>,
  ) {}

  static async read(path: string): Promise<BaseVersions> {
    const text = await readPrivateFile(path)
    try {
      return new BaseVersions(path, new Map(JSON.parse(text ?? '[]')))
    } catch {
      // Losing them is safe: a file that differs from its record is then held.
      return new BaseVersions(path, new Map())
    }
  }

  /** Writes to the disk only if something has changed. */
  async update(manifests: Situation['manifests'], records: Situation['records']): Promise<void> {
    const before = JSON.stringify([...this.byFile])
    for (const { file, digest, version } of records.values()) {
      if (manifests.get(file)?.digest === digest) this.byFile.set(file, version)
    }
    // At the limit, files that exist neither here nor in the cluster are forgotten.
    for (const file of this.byFile.keys()) {
      if (this.byFile.size > maxFiles && !records.has(file) && !manifests.has(file)) this.byFile.delete(file)
    }
    const text = JSON.stringify([...this.byFile])
    if (text !== before) await writePrivateFile(this.path, text)
  }
}
