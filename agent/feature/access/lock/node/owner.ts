import { nodes } from '../../../../../api/schema/generated/resources.ts'
import { parseRecoveryKey } from '../../../../../mesh/identity/recovery-key.ts'
import { Reconciler } from '../../../../framework/reconciler.ts'
import { isMarked } from '../../../../worker/volume/local-path/node-path.ts'
import { isOnTrial, RestartRequested } from '../../../operations/upgrade/index.ts'
import { openVolumeDirectories } from '../boot/open-directories.ts'
import { isOpen } from '../disk/mounting.ts'
import { assertQuickWipe } from '../disk/obstacles.ts'
import { openRecoverySlot, previousKeysOf } from '../method/wrapping.ts'
import { lockAnnotation } from '../shared/summary.ts'
import { readDiskKey } from '../state/disk-key.ts'
import { type Header, hasHeader, readHeader, removeHeader, writeHeader } from '../state/header.ts'
import { clearOutcomes } from '../state/outcome.ts'
import type { LockStatus } from '../state/rpc.ts'
import { type Choice, convertibleDirectories, createLock, withDirectories, withMethods } from './changes.ts'
import { uncoveredPlaces } from './coverage.ts'
import { withdraw } from './enrolment.ts'
import type { LockContext } from './needs.ts'
import { OwnLock } from './own-lock.ts'
import { assertKeyMovedAway } from './recovery-key.ts'

/** For the response to reach the command. */
const restartDelayMs = 200
const lateDiskMs = 5000

function assertNoTrial(): void {
  if (isOnTrial) throw new Error('this node is being upgraded or trying new settings: try again afterwards')
}

/** This node's own encryption. It is loaded only on an encrypted node, or when an administrator asks for it. */
export class Owner {
  lock: OwnLock | undefined
  readonly #stops: (() => unknown)[] = []
  #isRestarting = false
  #published: string | undefined

  constructor(private readonly context: LockContext) {}

  async start(): Promise<this> {
    const { root, mesh, members, log, signal } = this.context
    if (!hasHeader(root)) return this
    const header = await readHeader(root)
    const key = (await readDiskKey(root, header.keyId))!
    const previousKeys = previousKeysOf(header, key)
    const failed = ({ message }: Error) => log.debug('the lock is not up to date', { error: message })
    const publisher = new Reconciler({
      reconcile: () => this.#publish(),
      failed,
      retry: { firstMs: 1000, maxMs: 600_000 },
    })
    const lateDisks = new Reconciler({
      async reconcile() {
        const missing = header.directories.filter((path) => !isOpen(path))
        await openVolumeDirectories(missing, { root, key, previousKeys, log, signal, wipes: false, step() {} })
        // The disk's copy of the recovery slot may be outdated.
        if (missing.some(isOpen)) reconciler.wake()
        return header.directories.every((path) => isOpen(path) || isMarked(path)) ? undefined : lateDiskMs
      },
      failed,
      retry: lateDiskMs,
    })
    this.lock = new OwnLock(this.context, header, key, () => publisher.wake())
    const { reconciler } = this.lock
    this.#stops.push(
      mesh.onChange(() => reconciler.wake()),
      members.onChange(() => reconciler.wake()),
    )
    for (const each of [reconciler, publisher, lateDisks]) {
      each.wake()
      this.#stops.push(() => each.stop())
    }
    return this
  }

  /** Does not wait for a trial, which may wait for an unreachable node. Every write of the header is atomic. */
  stop(): void {
    for (const stop of this.#stops) stop()
  }

  get status(): LockStatus {
    const { lock, context } = this
    if (this.#isRestarting) return { state: 'encrypting', step: 'restarting the node', unlockers: [] }
    if (lock === undefined) return { state: 'unencrypted', unlockers: [] }
    return {
      state: 'unlocked',
      unlockers: lock.unlockers,
      encrypted: [context.root, ...lock.header.directories].filter(isOpen),
      unencrypted: uncoveredPlaces(context.root).map(({ path, obstacle }) => ({
        path,
        reason: obstacle ?? 'run skein lock enable again',
      })),
    }
  }

  async enable(choice: Choice, recoveryKey: string, wipes?: boolean): Promise<void> {
    const { context, lock } = this
    if (this.#isRestarting) return
    assertNoTrial()
    const directories = convertibleDirectories(context.root)
    if (lock?.header.methods.length && choice.methods.length === 0 && directories.length === 0) {
      throw new Error(
        `this node is already encrypted, and unlocks by ${lock.header.methods.join(', ')}: to require the recovery key at every boot, run skein lock remove for each method`,
      )
    }
    await assertKeyMovedAway(context)
    const completed = async (header: Header, diskKey: Buffer) => {
      if (wipes === undefined)
        for (const path of lock ? directories : [context.root, ...directories]) assertQuickWipe(path)
      const next = await withDirectories(await withMethods(context, header, diskKey, choice), directories)
      await clearOutcomes(context.root)
      return { ...next, wipes }
    }
    if (lock === undefined) {
      const { header, diskKey } = await createLock(context, recoveryKey)
      await writeHeader(context.root, await completed(header, diskKey)).catch(async (error) => {
        await removeHeader(context.root)
        throw error
      })
    } else {
      openRecoverySlot(lock.header.recovery, parseRecoveryKey(recoveryKey))
      await lock.change((header) => completed(header, lock.diskKey))
      if (directories.length === 0) return
    }
    this.#restart()
  }

  async rotate(recoveryKey: string, wipes?: boolean): Promise<void> {
    if (this.#isRestarting) throw new Error('this node is restarting to encrypt its data: try again afterwards')
    assertNoTrial()
    const lock = this.required()
    await assertKeyMovedAway(this.context)
    await lock.rotate(recoveryKey, wipes)
    this.#restart()
  }

  #restart(): void {
    this.#isRestarting = true
    setTimeout(() => this.context.ended(new RestartRequested()), restartDelayMs)
  }

  add(choice: Choice): Promise<void> {
    const lock = this.required()
    return lock.change((header) => withMethods(this.context, header, lock.diskKey, choice))
  }

  async remove(method: string): Promise<void> {
    const lock = this.required()
    const before = lock.header.slots
    await lock.change(async (header) => {
      const methods = header.methods.filter((other) => other !== method)
      if (methods.length === header.methods.length) throw new Error(`this node does not use the method ${method}`)
      return { ...header, methods, slots: header.slots.filter((slot) => slot.method !== method) }
    })
    await withdraw(
      this.context,
      before.filter((slot) => slot.method === method),
    )
  }

  required(): OwnLock {
    if (this.lock === undefined) throw new Error('this node is not encrypted: run skein lock enable')
    return this.lock
  }

  async #publish(): Promise<void> {
    const { siteClient, assignment } = this.context
    const text = JSON.stringify(this.required().header.slots.map(({ method, source }) => ({ method, source })))
    if (text === this.#published) return
    const patch = { metadata: { annotations: { [lockAnnotation]: text } } }
    await siteClient('system:skein:lock').resource(nodes).patch(assignment.nodeName, patch, { type: 'merge' })
    this.#published = text
  }
}
