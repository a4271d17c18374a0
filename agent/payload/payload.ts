import { existsSync, lstatSync, mkdirSync, readdirSync, renameSync, rmSync, statfsSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import type { Logger } from '../../mesh/logger/logger.ts'
import { OwnDirectory } from '../../mesh/removal/own-directory.ts'
import { type EmbeddedPayload, embeddedPayload } from './embedded.ts'
import type { PayloadManifest } from './manifest.ts'
import { openPrivateDirectory } from './private-directory.ts'
import { unpackArchive, verifyCopy } from './unpack.ts'

/** The container runtime is not available. The message says what to do. */
export class PayloadError extends Error {
  constructor(
    readonly code: 'missing' | 'disk-full' | 'damaged',
    message: string,
  ) {
    super(message)
    this.name = 'PayloadError'
  }
}

/** The unpacked runtime: containerd, its shim, runc, CNI plugins, libraries, pause. */
export interface Payload {
  manifest: PayloadManifest
  /**
   * The absolute path of a file (`bin/containerd`) or folder (`cni`, `lib`) of the payload. It goes through the link
   * `current`, so it stays valid after an upgrade: shims that outlive the upgrade call runc by this path. Throws if the
   * payload has no such file.
   */
  path(name: string): string
  /** What `openPayload` had to do. */
  action: 'unpacked' | 'replaced-damaged' | 'none'
}

export interface PayloadOptions {
  /** A directory for the payload alone, made with mode 0700 where missing. */
  directory: string
  log: Logger
  /** For tests. The default is the embedded payload. */
  source?: EmbeddedPayload | undefined
}

/** `bin/pause` is Debian's static catatonit; this argument makes it wait for a signal and reap orphans. */
export const pauseArguments = ['-P'] as const

const copyName = /^[0-9a-f]{16}$/
const temporaryName = /^\.(?:unpack|old|link)-(\d+)$/

/** Removes the temporary files of processes that no longer exist. */
async function removeLeftovers(directory: string): Promise<void> {
  for (const name of readdirSync(directory)) {
    const pid = temporaryName.exec(name)?.[1]
    if (pid === undefined || (Number(pid) !== process.pid && lstatSync(`/proc/${pid}`, { throwIfNoEntry: false }))) {
      continue
    }
    await new OwnDirectory(directory).remove(join(directory, name))
  }
}

function diskFull(directory: string, source: EmbeddedPayload, detail: string): PayloadError {
  const megabytes = (bytes: number) => Math.ceil(bytes / 1e6)
  return new PayloadError(
    'disk-full',
    `cannot unpack the container runtime to ${directory}: the disk is full (${megabytes(source.unpackedBytes)} MB ` +
      `needed, ${detail}); free space there or choose another directory with --data-dir`,
  )
}

function checkSpace(directory: string, source: EmbeddedPayload): void {
  const { bavail, bsize } = statfsSync(directory)
  const freeBytes = bavail * bsize
  if (freeBytes < source.unpackedBytes) throw diskFull(directory, source, `${Math.floor(freeBytes / 1e6)} MB free`)
}

/** Throws PayloadError if the runtime is not unpacked yet and the disk has no room for it. */
export function assertPayloadFits(directory: string): void {
  const source = embeddedPayload()
  if (source === undefined || existsSync(join(directory, copyNameOf(source)))) return
  openPrivateDirectory(directory)
  checkSpace(directory, source)
}

export const copyNameOf = ({ checksum }: EmbeddedPayload): string => checksum.slice(0, 16)

/** Returns false if another process was faster: the target is not empty, or the source is gone. */
function tryRename(from: string, to: string): boolean {
  try {
    renameSync(from, to)
    return true
  } catch (error) {
    if (['ENOTEMPTY', 'EEXIST', 'ENOTDIR', 'ENOENT'].includes((error as NodeJS.ErrnoException).code ?? '')) return false
    throw error
  }
}

/** Unpacks into a temporary folder and renames it into place. A failure leaves the existing copies unchanged. */
async function install(directory: string, copy: string, source: EmbeddedPayload): Promise<PayloadManifest> {
  const fresh = join(directory, `.unpack-${process.pid}`)
  const old = join(directory, `.old-${process.pid}`)
  checkSpace(directory, source)
  mkdirSync(fresh, { mode: 0o700 })
  try {
    const written = await unpackArchive(source.locate(), fresh)
    const verdict = await verifyCopy(fresh, source.checksum, written)
    if (verdict.state !== 'good') {
      const detail = verdict.state === 'damaged' ? `${verdict.path} ${verdict.reason}` : 'no manifest'
      throw new PayloadError('damaged', `the runtime inside this executable is damaged (${detail}): copy it here again`)
    }
    // Only a damaged copy is moved aside: a good one is another process's, which may be using it.
    const isInPlace = async () => tryRename(fresh, copy) || (await verifyCopy(copy, source.checksum)).state === 'good'
    if (await isInPlace()) return verdict.manifest
    tryRename(copy, old)
    if (await isInPlace()) return verdict.manifest
    throw new PayloadError(
      'damaged',
      `the container runtime in ${copy} is damaged and could not be repaired: remove that folder`,
    )
  } catch (error) {
    const code = (error as NodeJS.ErrnoException).code
    if (code === 'ENOSPC' || code === 'EDQUOT') throw diskFull(directory, source, 'writing failed')
    throw error
  } finally {
    const own = new OwnDirectory(directory)
    await own.remove(fresh)
    await own.remove(old)
  }
}

function pointCurrentAt(directory: string, name: string): void {
  const link = join(directory, `.link-${process.pid}`)
  rmSync(link, { force: true })
  symlinkSync(name, link)
  renameSync(link, join(directory, 'current'))
}

/**
 * Makes the payload usable in `directory`. Verifies the existing copy, unpacks a new one if it is missing, damaged or
 * from another build, and removes other copies (programs that run from them keep running). Rejects with PayloadError or
 * PrivateDirectoryError, and leaves the last good copy in place then. Safe for concurrent processes.
 */
export async function openPayload(options: PayloadOptions): Promise<Payload> {
  const { directory, log } = options
  const source = 'source' in options ? options.source : embeddedPayload()
  if (!source) {
    throw new PayloadError(
      'missing',
      'this skein carries no container runtime (built with SKEIN_PAYLOAD=none, or run from source before ' +
        'scripts/build): specify the socket of an external runtime with --container-runtime-endpoint',
    )
  }
  openPrivateDirectory(directory)
  await removeLeftovers(directory)
  const name = copyNameOf(source)
  const copy = join(directory, name)
  const verdict = await verifyCopy(copy, source.checksum)
  const action = verdict.state === 'good' ? 'none' : verdict.state === 'damaged' ? 'replaced-damaged' : 'unpacked'
  if (verdict.state === 'damaged') {
    log.warn('the unpacked container runtime is damaged and is replaced', {
      file: join(copy, verdict.path),
      reason: verdict.reason,
    })
  }
  const manifest = verdict.state === 'good' ? verdict.manifest : await install(directory, copy, source)
  if (action !== 'none') {
    log.info('container runtime unpacked', { directory: copy, sizeBytes: source.unpackedBytes })
  }
  pointCurrentAt(directory, name)
  for (const other of readdirSync(directory)) {
    if (copyName.test(other) && other !== name) await new OwnDirectory(directory).remove(join(directory, other))
  }
  return payloadIn(directory, manifest, action)
}

/** The payload that `openPayload` has made usable in a directory. */
export function payloadIn(directory: string, manifest: PayloadManifest, action: Payload['action']): Payload {
  const root = join(directory, 'current')
  return {
    manifest,
    action,
    path(name) {
      if (!manifest.files.some((file) => file.path === name || file.path.startsWith(`${name}/`))) {
        throw new Error(`the payload has no ${name}`)
      }
      return join(root, name)
    },
  }
}
