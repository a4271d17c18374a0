import { createHash, randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import type { Secret } from '../../../api/schema/generated/types/core-v1.ts'
import { writeAtomically } from '../../../mesh/file/atomic-file.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import { formatReference, parseReference } from '../oci/reference.ts'
import { type RuntimeConnection, runtimeMessage } from '../runtime/connection.ts'
import { type Credentials, pullCredentials } from './credentials.ts'
import type { Images, PullOptions } from './images.ts'
import type { NodeCredentials } from './node-credentials.ts'
import { type CredentialHash, mayUseImage, type PullState, repositoryOf, withPulled } from './pull-access.ts'
import { OutsideHoursError, RegistryOutageError, registryStatus } from './pull-errors.ts'
import type { PulledImage } from './pull-request.ts'

/** Credentials for pulling an image, and the hash that is recorded if the pull succeeds. */
export interface PullCandidate {
  credentials: Credentials
  proof: CredentialHash
}

interface Remembered extends PullState {
  /** IDs of the images imported from archives; absent in files of older releases. */
  imported?: string[]
  /** Those of them that were imported under a digest instead of a tag. */
  importedByDigest?: string[]
}

interface Saved extends Remembered {
  /** Makes the hashes useless on other machines. */
  salt: string
}

/**
 * Records on disk which images pods have pulled, and hashes of the credentials used. An unreadable file is treated as
 * empty, so that images keep working.
 */
export class PullRecords {
  /** The file was missing or damaged, so it is unknown which of the runtime's images were imported. */
  readonly wasLost: boolean
  readonly #file: string
  readonly #connection: RuntimeConnection
  readonly #log: Logger
  readonly #nodeCredentials: NodeCredentials | undefined
  readonly #salt: string
  #state: Remembered
  /** Pulls interrupted by an agent restart. Only a successful pull establishes who may use these images. */
  readonly #interrupted: ReadonlySet<string>
  readonly #running = new Map<string, number>()
  /** Images that a repair has yet to restore. Without its record, a private image would be open to all pods. */
  #awaitedIds: readonly string[] = []
  #saved: Promise<void> = Promise.resolve()

  constructor(
    file: string,
    connection: RuntimeConnection,
    log: Logger,
    nodeCredentials?: NodeCredentials,
    /** Called when a pull has shown that a registry has an imported image. */
    private readonly onNoLongerImported?: () => void,
  ) {
    this.#nodeCredentials = nodeCredentials
    this.#file = file
    this.#connection = connection
    this.#log = log
    const saved = read(file, log)
    this.wasLost = saved === undefined
    const { salt, ...state } = { salt: randomBytes(16).toString('base64url'), images: {}, begun: [], ...saved }
    this.#salt = salt
    this.#state = state
    this.#interrupted = new Set(state.begun)
  }

  /** The pull secrets' credentials for an image, the most specific first. */
  offers(image: string, secrets: readonly Secret[]): PullCandidate[] {
    return pullCredentials(image, secrets).map(({ credentials, secret }) => {
      return { credentials, proof: { secret: secret.metadata!.uid!, hash: this.#hash(credentials) } }
    })
  }

  /** The ID of the image if it is present and these credentials allow using it without a pull. */
  async usable(image: string, offers: readonly PullCandidate[]): Promise<string | undefined> {
    const known = await this.#named(image)
    const proofs = offers.map(({ proof }) => proof)
    return known !== undefined && mayUseImage(this.#state, known, proofs) ? known.id : undefined
  }

  /**
   * Tries the pod's credentials and then the node's, one at a time, so that it is known which the registry accepts. An
   * image that the node's credentials pulled is available to all pods. During an outage, this node's own copy also serves
   * a Secret whose password has been renewed since the pull.
   */
  async pullWithAny(
    image: string,
    offers: readonly PullCandidate[],
    images: Pick<Images, 'pull'>,
    options?: PullOptions,
  ): Promise<PulledImage> {
    const { credentials = [], problems = [], refusal } = (await this.#nodeCredentials?.find(image)) ?? {}
    const all: Partial<PullCandidate>[] = [...offers, ...credentials.map((one) => ({ credentials: one }))]
    const failures = new Set<string>()
    const outages: Error[] = []
    for (const offer of all.length > 0 ? all : [undefined]) {
      try {
        return await this.pull(image, offer, () => images.pull(image, offer?.credentials, { ...options, refusal }))
      } catch (error) {
        if (error instanceof OutsideHoursError) throw error
        failures.add(runtimeMessage(error))
        if (error instanceof RegistryOutageError) outages.push(error)
      }
    }
    const isOutage = !refusal && outages.length === Math.max(1, all.length)
    const id = isOutage ? await this.usable(image, offers) : undefined
    // Without a recorded pull, it is unknown whose image this is.
    if (id !== undefined && this.#state.images[id]?.[repositoryOf(nameOf(image))] !== undefined) {
      if (image.includes('@')) return { id }
      return { id, fallbackReason: outages[0]!.message, isRateLimited: registryStatus(outages[0]!) === 429 }
    }
    throw new Error([...[...failures].slice(0, 3), ...problems].join('; '))
  }

  /** Pulls the image and records the credentials that succeeded. */
  async pull(
    image: string,
    offer: Partial<PullCandidate> | undefined,
    pull: () => Promise<PulledImage>,
  ): Promise<PulledImage> {
    const name = nameOf(image)
    this.#running.set(name, (this.#running.get(name) ?? 0) + 1)
    if (!this.#state.begun.includes(name)) await this.#set({ ...this.#state, begun: [...this.#state.begun, name] })
    try {
      const pulled = await pull()
      const { id, isImported } = pulled
      await this.#pulled(image, id, isImported ? undefined : offer?.proof)
      const wasImported = this.isImported(id)
      const imported = this.#state.imported?.filter((other) => other !== id)
      if (imported !== undefined && !isImported) await this.#set({ ...this.#state, imported })
      if (wasImported && !isImported) this.onNoLongerImported?.()
      return pulled
    } finally {
      const running = this.#running.get(name)! - 1
      if (running > 0) this.#running.set(name, running)
      else {
        this.#running.delete(name)
        const begun = this.#state.begun.filter((other) => other !== name)
        const isOver = begun.length < this.#state.begun.length && !this.#interrupted.has(name)
        if (isOver) await this.#set({ ...this.#state, begun })
      }
    }
  }

  /** Imported images are available to all pods. */
  async imported(images: readonly string[]): Promise<void> {
    for (const image of images) {
      const known = await this.#named(image)
      if (known === undefined) continue
      // An image with no recorded pull is already available to all pods.
      if (this.#state.images[known.id] !== undefined) await this.#pulled(image, known.id, undefined)
      const isByDigest = image.includes('@')
      if (this.isImported(known.id) && (!isByDigest || this.isImportedByDigest(known.id))) continue
      const { images: present } = await this.#connection.images.listImages({}, { timeoutMs: 30_000 })
      const others = (ids: string[] = []) => ids.filter((id) => id !== known.id && present.some((one) => one.id === id))
      await this.#set({
        ...this.#state,
        imported: [...others(this.#state.imported), known.id],
        importedByDigest: [...others(this.#state.importedByDigest), ...(isByDigest ? [known.id] : [])],
      })
    }
  }

  /** Keeps the records of these images although the runtime lacks them. */
  keep(ids: readonly string[]): void {
    this.#awaitedIds = ids
  }

  /** Whether an imported image is meant to have no tag. */
  isImportedByDigest(id: string): boolean {
    return this.#state.importedByDigest?.includes(id) === true
  }

  /** Whether an image was imported and never pulled since, so that removing it would lose it permanently. */
  isImported(id: string): boolean {
    return this.#state.imported?.includes(id) === true
  }

  /** @param ref the runtime's response to the pull: an ID, or (CRI-O) a name with a digest */
  async #pulled(image: string, ref: string, proof: CredentialHash | undefined): Promise<void> {
    const { images } = await this.#connection.images.listImages({}, { timeoutMs: 30_000 })
    const id = images.find((one) => one.repoDigests.includes(ref))?.id ?? ref
    const name = nameOf(image)
    const present = new Set([id, ...this.#awaitedIds, ...images.map((one) => one.id)])
    const state = withPulled(this.#state, { id, name, repository: repositoryOf(name) }, proof, present)
    await this.#set({ ...this.#state, ...state, imported: this.#state.imported?.filter((other) => present.has(other)) })
  }

  async #named(image: string) {
    const answer = await this.#connection.images.imageStatus({ image: { image } }, { timeoutMs: 15_000 })
    if (answer.image === undefined) return undefined
    const { id, repoTags, repoDigests } = answer.image
    const name = nameOf(image)
    return { id, name, repository: repositoryOf(name), knownNames: [...repoTags, ...repoDigests] }
  }

  #hash(credentials: Credentials): string {
    return createHash('sha256').update(this.#salt).update(JSON.stringify(credentials)).digest('base64url')
  }

  /** Resolves once the state is completely on disk. */
  #set(state: Remembered): Promise<void> {
    this.#state = state
    const text = JSON.stringify({ salt: this.#salt, ...state } satisfies Saved)
    const save = async () => {
      try {
        await writeAtomically(this.#file, text, { sync: 'content' })
      } catch (error) {
        const fields = { file: this.#file, error: (error as Error).message }
        this.#log.warn('image pull records cannot be saved, and will be lost on restart', fields)
      }
    }
    this.#saved = this.#saved.then(save)
    return this.#saved
  }
}

/** The fully qualified name. An invalid name is returned unchanged, and matches no image. */
function nameOf(image: string): string {
  const reference = parseReference(image)
  return reference === undefined ? image : formatReference(reference)
}

function read(file: string, log: Logger): Saved | undefined {
  try {
    return JSON.parse(readFileSync(file, 'utf8')) as Saved
  } catch (error) {
    const isNew = (error as NodeJS.ErrnoException).code === 'ENOENT'
    if (!isNew) log.warn('image pull records cannot be read', { file, error: (error as Error).message })
    return undefined
  }
}
