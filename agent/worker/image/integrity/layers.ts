import { existsSync, mkdirSync, readdirSync, rmSync } from 'node:fs'
import { chmod, chown, type FileHandle, realpath } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { writeAtomically } from '../../../../mesh/file/atomic-file.ts'
import { tryProgram } from '../../../../mesh/program/program.ts'
import { startThread } from '../../../../mesh/thread/thread.ts'
import type { Layer } from '../image-mounts.ts'
import type { LayerFile, LayerTask } from './layer-task.ts'

/** The expected files of each layer. The runtime keeps no layer archive to compare against. */
export class LayerLists {
  readonly #directory: string
  readonly #signal: AbortSignal
  /** Another node asks for the files of one layer in a row. */
  #lastRead: { digest: string; files: WeakRef<LayerFile[]> } | undefined

  constructor(directory: string, signal: AbortSignal) {
    this.#directory = directory
    this.#signal = signal
    mkdirSync(directory, { recursive: true, mode: 0o700 })
  }

  has(digest: string): boolean {
    return existsSync(this.#fileOf(digest))
  }

  async make(layer: Layer): Promise<void> {
    if (!this.has(layer.digest)) await this.#run('list', layer)
  }

  damaged(layer: Layer): Promise<LayerFile[]> {
    return this.#run('compare', layer)
  }

  async find(digest: string, hash: string): Promise<LayerFile | undefined> {
    const kept = this.#lastRead?.digest === digest ? this.#lastRead.files.deref() : undefined
    const files = kept ?? ((await Bun.file(this.#fileOf(digest)).json()) as LayerFile[])
    this.#lastRead = { digest, files: new WeakRef(files) }
    return files.find((file) => file.hash === hash)
  }

  keepOnly(digests: readonly string[]): void {
    const kept = new Set(digests.map((digest) => this.#fileOf(digest)))
    for (const name of readdirSync(this.#directory)) {
      if (!kept.has(join(this.#directory, name))) rmSync(join(this.#directory, name))
    }
  }

  #fileOf(digest: string): string {
    return join(this.#directory, `${digest.replace(/\W/g, '-')}.json`)
  }

  async #run(task: LayerTask['task'], { digest, folder }: Layer): Promise<LayerFile[]> {
    this.#signal.throwIfAborted()
    const thread = startThread('agent/worker/image/integrity/layer-files.worker.ts')
    const { promise, resolve, reject } = Promise.withResolvers<LayerFile[]>()
    thread.onmessage = ({ data }) => resolve(data)
    thread.onerror = ({ message }) => reject(new Error(message))
    this.#signal.addEventListener('abort', reject)
    thread.postMessage({ task, folder, list: this.#fileOf(digest) } satisfies LayerTask)
    return promise.finally(() => {
      this.#signal.removeEventListener('abort', reject)
      thread.terminate()
    })
  }
}

/**
 * Replaces a damaged file for containers started from now on. Throws if the content does not have the recorded hash.
 */
export async function replaceFile(folder: string, file: LayerFile, content: AsyncIterable<Uint8Array>): Promise<void> {
  const path = join(await realpath(folder), file.path)
  if ((await realpath(dirname(path))) !== dirname(path)) throw new Error(`a link leads to ${file.path}`)
  // Beside the layer's root, where no image has a name.
  const fresh = `${folder}.mending`
  const fill = async (handle: FileHandle) => {
    const hasher = new Bun.CryptoHasher('sha256')
    let sizeBytes = 0
    for await (const chunk of content) {
      sizeBytes += chunk.length
      hasher.update(chunk)
      if (sizeBytes > file.sizeBytes) break
      await handle.appendFile(chunk)
    }
    if (hasher.digest('hex') !== file.hash) throw new Error(`${file.path} is damaged there too`)
    await chown(fresh, file.uid, file.gid)
    await chmod(fresh, file.mode)
    // Its capabilities. Where the file is gone, they are too.
    await tryProgram(['cp', '--attributes-only', '--preserve=xattr,timestamps', path, fresh])
  }
  await writeAtomically(path, fill, { temporary: fresh, sync: 'content' })
}
