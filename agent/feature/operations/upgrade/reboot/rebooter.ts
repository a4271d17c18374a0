/** Drains, reboots and checks this server when its operating system asks for a reboot. */

import { ignoreNotFound } from '../../../../../api/object/api-error.ts'
import { configmaps, nodes } from '../../../../../api/schema/generated/resources.ts'
import type { ConfigMap } from '../../../../../api/schema/generated/types/core-v1.ts'
import { nextBackoffMs } from '../../../../../mesh/clock/backoff.ts'
import type { Requeue } from '../../../../framework/reconciler.ts'
import { settingsNamespace } from '../../../../framework/settings.ts'
import type { Warning } from '../../../../framework/warning.ts'
import { evictPods } from '../../node-removal/index.ts'
import { configMapIn, rebootLockName, settingsName } from '../model/settings.ts'
import { rebootDelayed, rebootNeedsUnlocking } from '../model/warnings.ts'
import { mayRestart } from '../plan/order.ts'
import { type Context, nodeFacts, openSites, readUpgrade, upgradeIn } from '../rollout/context.ts'
import { failingChecks, type Health, healthProblem } from '../switch/health.ts'
import { isSettingsLock, type RebootLock, stepTimeoutMs } from './lock.ts'
import { awaitsStandby, pendingHandover, rebootPendingAnnotation } from './volumes.ts'

export interface Host {
  isRebootRequired(): boolean
  bootId(): string
  /** Says which program a reboot would interrupt now. */
  blocker(): Promise<string | undefined>
  /** Rejects if the host refuses. */
  reboot(): Promise<void>
}

const [idleMs, busyMs, settleMs] = [5 * 60_000, 5000, 60_000]
/** Every attempt evicts the pods, so the pause doubles with each refusal. */
const retry = { firstMs: 10 * 60_000, maxMs: 24 * 3600_000 }
/** An ordinary update ends sooner, and causes no warning. */
const longBlockMs = 3600_000
/** A tenant's workload must not keep security updates from the host. An administrator has a weekend to react to the warning. */
const workloadWaitMs = 3 * 24 * 3600_000

export class Rebooter {
  readonly #context: Context
  readonly #host: Host
  #dueSinceMs: number | undefined
  #drainedAtMs: number | undefined
  #healthySinceMs: number | undefined
  /** A reboot is due, but the encrypted data directory could stay locked after it. */
  #needsUnlocking: Warning | undefined
  #blocked: { reason: string; sinceMs: number } | undefined
  /** When the standby first delayed the reboot that is due. A gap that comes and goes does not reset it. */
  #standbyWaitSinceMs: number | undefined
  /** The host's response to the latest attempt. */
  #refusal: { reason: string; atMs: number; pauseMs: number } | undefined

  constructor(context: Context, host: Host) {
    this.#context = context
    this.#host = host
  }

  async reconcile(): Promise<Requeue> {
    const { view, self } = this.#context
    const isOwn = (map?: ConfigMap) => map?.data?.node === self && !map.data.failure && !isSettingsLock(map.data)
    const cached = configMapIn(view, rebootLockName)
    const dueForMs = await this.#announce()
    if (cached === undefined) {
      const isNext = (await this.#mayReboot()) && !awaitsStandby(view, self, dueForMs)
      if (isNext && !upgradeIn(view)?.status?.turn) await this.#acquire()
      return this.#isEnabled ? idleMs : undefined
    }
    const stored = isOwn(cached) ? await this.#maps.get(rebootLockName).catch(ignoreNotFound) : undefined
    if (!stored || !isOwn(stored)) return undefined
    const lock = stored.data as RebootLock
    const waitsFor = lock.step === 'draining' ? await this.#drain(stored) : await this.#check(stored)
    if (waitsFor && this.#context.nowMs() - Date.parse(lock.since) > stepTimeoutMs) await this.#fail(stored, waitsFor)
    return busyMs
  }

  warnings(): Warning[] {
    const blocked = this.#blocked
    const isLong = blocked && this.#context.nowMs() - blocked.sinceMs >= longBlockMs
    const delay = isLong ? blocked : this.#refusal
    return [this.#needsUnlocking ?? (delay ? rebootDelayed(delay.reason) : [])].flat()
  }

  get #maps() {
    return this.#context.client.resource(configmaps, settingsNamespace)
  }

  get #isEnabled(): boolean {
    return configMapIn(this.#context.view, settingsName)?.data?.reboots?.trim() === 'when-required'
  }

  get #now(): string {
    return new Date(this.#context.nowMs()).toISOString()
  }

  /** Tells the primaries of this server's replicas whether to wait for it. Returns for how long its reboot has been due. */
  async #announce(): Promise<number> {
    const { view, client, self, nowMs } = this.#context
    const isDue = this.#isEnabled && this.#host.isRebootRequired()
    this.#dueSinceMs = isDue ? (this.#dueSinceMs ?? nowMs()) : undefined
    const pending = isDue && !this.#blocked && !this.#needsUnlocking && !this.#refusal ? this.#host.bootId() : null
    if ((view.get(nodes, '', self)?.object.metadata?.annotations?.[rebootPendingAnnotation] ?? null) !== pending) {
      const metadata = { annotations: { [rebootPendingAnnotation]: pending } }
      await client.resource(nodes).patch(self, { metadata }, { type: 'merge' })
    }
    return nowMs() - (this.#dueSinceMs ?? nowMs())
  }

  async #mayReboot(): Promise<boolean> {
    const isDue = this.#isEnabled && this.#host.isRebootRequired()
    const { lock, inactiveFeatures = [] } = isDue ? await this.#context.health() : ({} as Partial<Health>)
    // Without this feature, it is not known whether the data is encrypted.
    if (inactiveFeatures.some(({ name }) => name === 'lock')) return false
    const working = lock?.unlockers.filter(({ problem }) => problem === undefined)
    // A trial cannot show that the TPM will still unlock: updates change the Secure Boot state only at the next boot.
    const isAtRisk = working?.every(({ method }) => method === 'tpm')
    this.#needsUnlocking = isAtRisk ? rebootNeedsUnlocking(working!.length > 0) : undefined
    const nowMs = this.#context.nowMs()
    const reason =
      isDue && !isAtRisk ? ((await this.#host.blocker()) ?? (await this.#standbyObstacle(nowMs))) : undefined
    if (reason && reason !== this.#blocked?.reason) this.#context.log.info('the reboot waits', { reason })
    this.#blocked = reason ? { reason, sinceMs: this.#blocked?.sinceMs ?? nowMs } : undefined
    if (!isDue) this.#refusal = this.#standbyWaitSinceMs = undefined
    const isPaused = this.#refusal && nowMs < this.#refusal.atMs + this.#refusal.pauseMs
    if (!isDue || isAtRisk || reason || isPaused) return false
    const all = nodeFacts(this.#context)
    const own = all.find(({ name }) => name === this.#context.self)
    return own?.isOnline === true && openSites(this.#context)(own.site) && mayRestart(own, all)
  }

  async #standbyObstacle(nowMs: number): Promise<string | undefined> {
    const reason = await this.#context.standbyObstacle?.(nowMs - (this.#standbyWaitSinceMs ?? nowMs) >= workloadWaitMs)
    if (reason) this.#standbyWaitSinceMs ??= nowMs
    return reason
  }

  async #acquire(): Promise<void> {
    const { self, client, health } = this.#context
    this.#drainedAtMs = undefined
    const data: RebootLock = {
      node: self,
      bootId: this.#host.bootId(),
      step: 'draining',
      since: this.#now,
      wasCordoned: String((await client.resource(nodes).get(self)).spec?.unschedulable === true),
      tolerated: failingChecks(await health()).join(' '),
    }
    await this.#maps.create({ metadata: { name: rebootLockName, namespace: settingsNamespace }, data })
  }

  /** Returns what it waits for. */
  async #drain(stored: ConfigMap): Promise<string | undefined> {
    const { client, self, log, view, nowMs } = this.#context
    if (!(await this.#mayReboot()) || (await readUpgrade(client))?.status?.turn) return this.#release(stored)
    await this.#cordon(stored, true)
    const [remaining] = await evictPods(client, self, stepTimeoutMs)
    if (remaining) return `${remaining} could not be evicted`
    this.#drainedAtMs ??= nowMs()
    const handover = pendingHandover(view, self, nowMs() - this.#drainedAtMs)
    if (handover) return handover
    const pauseMs = nextBackoffMs(retry, this.#refusal?.pauseMs)
    this.#refusal = undefined
    await this.#change(stored, { step: 'rebooting', since: this.#now })
    log.info('rebooting this server, as its operating system requests')
    await this.#host.reboot().catch(({ message: reason }: Error) => {
      log.warn('the reboot was refused; trying again later', { reason })
      this.#refusal = { reason, atMs: this.#context.nowMs(), pauseMs }
    })
  }

  /** Returns what it waits for. */
  async #check(stored: ConfigMap): Promise<string | undefined> {
    const { bootId, tolerated } = stored.data as RebootLock
    const { health, nowMs } = this.#context
    // The lock is kept for a minute, because the command can also fail while a shutdown begins.
    if (this.#refusal) return nowMs() - this.#refusal.atMs < settleMs ? undefined : this.#release(stored)
    if (bootId === this.#host.bootId()) return 'the server did not reboot'
    const problem = healthProblem(await health(), tolerated.split(' '))
    this.#healthySinceMs = problem ? undefined : (this.#healthySinceMs ?? nowMs())
    if (this.#healthySinceMs === undefined || nowMs() - this.#healthySinceMs < settleMs) return problem
    if (!this.#host.isRebootRequired()) return this.#release(stored)
    await this.#cordon(stored, false)
    await this.#fail(stored, 'it asks for another reboot')
  }

  /** A server that has not rebooted is as good as before, so it takes pods again. */
  async #fail(stored: ConfigMap, failure: string): Promise<void> {
    if (stored.data?.bootId === this.#host.bootId()) await this.#cordon(stored, false)
    await this.#change(stored, { failure })
  }

  async #release(stored: ConfigMap): Promise<undefined> {
    await this.#cordon(stored, false)
    await this.#maps.delete(rebootLockName, { preconditions: { uid: stored.metadata?.uid } })
  }

  async #change(stored: ConfigMap, changes: Partial<RebootLock>): Promise<void> {
    await this.#maps.update({ ...structuredClone(stored), data: { ...stored.data, ...changes } })
  }

  async #cordon({ data }: ConfigMap, isCordoned: boolean): Promise<void> {
    if (data?.wasCordoned === 'true') return
    const { client, self } = this.#context
    await client.resource(nodes).patch(self, { spec: { unschedulable: isCordoned || null } }, { type: 'merge' })
  }
}
