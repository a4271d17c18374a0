import { EventRecorder } from '../../../../api/client/event/event-recorder.ts'
import type { EventType } from '../../../../api/client/event/event-sink.ts'
import type { WorkQueue } from '../../../../api/client/informer.ts'
import { createWorkQueue } from '../../../../api/client/work-queue.ts'
import { ignoreNotFound } from '../../../../api/object/api-error.ts'
import type { KubernetesObject } from '../../../../api/object/object.ts'
import { secrets } from '../../../../api/schema/generated/resources.ts'
import type { Secret } from '../../../../api/schema/generated/types/core-v1.ts'
import type { Warning } from '../../../framework/warning.ts'
import { Attempts } from './acme-attempts.ts'
import { OrderFailed } from './acme-order.ts'
import { RenewalAdvice, renewalId } from './acme-renewal.ts'
import { ownIssuer } from './annotations.ts'
import { type DesiredCertificate, desiredCertificatesOf } from './desired-certificates.ts'
import type { CertificateOptions } from './options.ts'
import { isAsDesired, nextStep } from './plan.ts'
import { type Issued, secretOf, storedCertificateIn } from './secret.ts'
import type { Issuer } from './settings.ts'
import { SiteCa } from './site-ca.ts'
import { SiteKey } from './site-key.ts'
import { followSources, type Sources } from './sources.ts'
import { certificateNotRenewed, manyCertificatesNotRenewed } from './warnings.ts'

/** Events expire after an hour and clocks can jump, so problems are reported again and certificates rechecked. */
const lookAgainMs = 50 * 60_000
/** The delay that batches changes. */
const gatherMs = 100

/** At the leader: fills and renews the Secrets that Ingresses and Gateways ask for. */
export class CertificateController {
  /** The expiry of each managed certificate, by `namespace/name` of its Secret. */
  readonly endsMs = new Map<string, number>()
  readonly #options: CertificateOptions
  readonly #stopped = new AbortController()
  readonly #sources: Sources
  readonly #events: EventRecorder
  readonly #planning: WorkQueue
  readonly #queue: WorkQueue
  readonly #attempts: Attempts
  readonly #advice = new RenewalAdvice()
  readonly #problems = new Map<string, string>()
  /** `inputs` holds everything that the next step depends on, except time. */
  #wishes = new Map<string, DesiredCertificate & { inputs: string }>()
  #warnedMs = new Map<string, number>()

  constructor(options: CertificateOptions) {
    const { client, clock, log } = options
    this.#options = options
    this.#events = new EventRecorder(client, clock, log)
    this.#attempts = new Attempts(options, this.#stopped.signal)
    this.#planning = createWorkQueue({ work: async () => this.#plan(), log })
    this.#queue = createWorkQueue({
      work: (key) => this.#work(key),
      log,
      concurrency: 8,
      baseDelayMs: 1000,
      maxDelayMs: 5 * 60_000,
    })
    this.#sources = followSources(options, () => this.#planning.addAfter('', gatherMs))
  }

  /** Warns about existing certificates that cannot be renewed. One that was never issued only gets an event. */
  get warnings(): Warning[] {
    const failing = [...this.#problems.keys()]
      .filter((key) => this.endsMs.has(key))
      .sort((a, b) => this.endsMs.get(a)! - this.endsMs.get(b)!)
    const each = failing.map((key) => certificateNotRenewed(key, this.endsMs.get(key)!))
    return each.length > 5 ? [...each, manyCertificatesNotRenewed(each.length)] : each
  }

  async stop(): Promise<void> {
    this.#stopped.abort()
    await this.#planning.stop()
    this.#sources.stop()
    await Promise.all([this.#queue.stop(), this.#events.stop()])
  }

  #plan(): void {
    const known = this.#sources.sites()
    if (known === undefined) return
    const { wishes, warnings } = desiredCertificatesOf(known.sites, known.owners)
    const settings = String(Bun.hash(JSON.stringify([this.#sources.issuers(), this.#sources.domains()])))
    const before = this.#wishes
    this.#wishes = new Map()
    for (const [key, wish] of wishes) {
      const version = this.#sources.certificates.get(key)?.metadata?.resourceVersion
      const inputs = JSON.stringify([
        wish.names,
        wish.terms,
        wish.objects.map(({ metadata }) => metadata?.uid),
        version,
        settings,
      ])
      this.#wishes.set(key, { ...wish, inputs })
      if (before.get(key)?.inputs !== inputs) this.#queue.add(key)
    }
    for (const key of [...before.keys(), ...this.#sources.attemptKeys()]) if (!wishes.has(key)) this.#queue.add(key)

    const nowMs = this.#options.clock.monotonicMs()
    const warnedMs = new Map([...this.#warnedMs].filter(([, atMs]) => nowMs - atMs < lookAgainMs / 2))
    this.#warnedMs = new Map()
    for (const { object, message } of warnings) {
      const id = `${object.metadata?.uid} ${message}`
      if (!warnedMs.has(id)) this.#tell([object], 'Warning', 'BadConfig', message)
      this.#warnedMs.set(id, warnedMs.get(id) ?? nowMs)
    }
    if (warnings.length > 0) this.#planning.addAfter('', lookAgainMs / 2)
  }

  async #work(key: string): Promise<void> {
    const wish = this.#wishes.get(key)
    if (wish === undefined) {
      this.#forget(key)
      await this.#endAttempt(key)
      return
    }
    try {
      this.#queue.addAfter(key, Math.min(await this.#step(key, wish), lookAgainMs))
    } catch (error) {
      this.#fail(key, wish, (error as Error).message)
      throw error
    }
  }

  /** Returns the delay until the next check. Writing the Secret triggers a check anyway. */
  async #step(key: string, wish: DesiredCertificate): Promise<number> {
    const { clock, authority, clusterDomain, nodeNames } = this.#options
    const secret = await this.#read(wish)
    const held = secret && storedCertificateIn(secret)
    if (held === undefined) this.endsMs.delete(key)
    else this.endsMs.set(key, held.endMs)
    if (secret !== undefined && held === undefined) {
      this.#fail(
        key,
        wish,
        'Skein did not write its contents, so it is left unchanged; delete it to have a certificate issued',
      )
      return lookAgainMs
    }
    const nowMs = clock.nowMs()
    const policy = { domains: this.#sources.domains(), clusterDomain, nodeNames: nodeNames() }
    const isOfFormerCa =
      held?.signer === ownIssuer && !(await SiteCa.hasSigned(authority, atob(secret!.data!['tls.crt']!)))
    const step = nextStep(wish, isOfFormerCa ? undefined : held, { issuers: this.#sources.issuers(), policy, nowMs })
    if (step.kind === 'order') return this.#order(key, wish, step.issuer, secret)
    if (step.kind === 'rest') {
      const { issuer, untilMs } = step
      const advisedMs = issuer
        ? await this.#advice.renewalMs(key, issuer, secret!, nowMs, this.#stopped.signal)
        : Infinity
      if (issuer && advisedMs <= nowMs) return this.#order(key, wish, issuer, secret)
      this.#problems.delete(key)
      await this.#endAttempt(key)
      return Math.min(untilMs, advisedMs) - nowMs
    }
    if (step.kind === 'refuse') this.#fail(key, wish, step.why)
    else {
      const own = await SiteCa.of(authority, policy, nowMs)
      await this.#write(
        wish,
        ownIssuer,
        await own.sign(await SiteKey.make(wish.terms.key, wish.names), nowMs, wish.terms.lifetimeMs),
      )
      const why = step.why === undefined ? '' : `, since ${step.why}`
      this.#tell(
        wish.objects,
        'Normal',
        'Issued',
        `the Secret ${wish.secretName} has a certificate from the cluster's own CA${why}: skein certificate trust shows how to trust it`,
      )
    }
    return lookAgainMs
  }

  async #order(key: string, wish: DesiredCertificate, issuer: Issuer, current?: Secret): Promise<number> {
    const { clock, isPractice } = this.#options
    if (isPractice) {
      this.#fail(key, wish, 'a practice cluster orders no certificates')
      return lookAgainMs
    }
    const write = async (issued: Issued, dryRun: boolean) => {
      const held = storedCertificateIn(
        await this.#write(wish, issuer.server, { ...issued, issuer: issuer.name }, dryRun),
      )
      // Otherwise it would be ordered again in an endless loop.
      if (!dryRun && (held === undefined || !isAsDesired(held, wish, clock.nowMs())))
        throw new OrderFailed(
          "the new certificate is already due for renewal, or has other names: check the cluster's time",
        )
    }
    const replaces = current && storedCertificateIn(current)?.signer === issuer.server ? renewalId(current) : undefined
    const failure = await this.#attempts.run(key, { wish, issuer, replaces, write })
    if (failure) {
      this.#fail(key, wish, failure.problem)
      return failure.waitMs
    }
    this.#advice.issued(key, clock.nowMs())
    this.#tell(
      wish.objects,
      'Normal',
      'Issued',
      `the Secret ${wish.secretName} has a certificate from ${issuer.server}`,
    )
    return lookAgainMs
  }

  async #endAttempt(key: string): Promise<void> {
    if (this.#sources.attemptKeys().includes(key)) await this.#attempts.remove(key)
  }

  /** Bypasses the informer, which may lack the last write. That would cause an unnecessary order. */
  async #read({ namespace, secretName }: DesiredCertificate): Promise<Secret | undefined> {
    return await this.#options.client.resource(secrets, namespace).get(secretName).catch(ignoreNotFound)
  }

  async #write(wish: DesiredCertificate, signer: string, issued: Issued, dryRun = false): Promise<Secret> {
    const before = await this.#read(wish)
    if (before !== undefined && storedCertificateIn(before) === undefined)
      throw new Error('another client has written to it in the meantime')
    const resource = this.#options.client.resource(secrets, wish.namespace)
    const secret = secretOf(wish, signer, issued, before)
    const options = { dryRun, cause: wish.objects[0]?.metadata?.resourceVersion }
    return before === undefined ? resource.create(secret, options) : resource.update(secret, options)
  }

  #forget(key: string): void {
    this.#problems.delete(key)
    this.endsMs.delete(key)
    this.#advice.forget(key)
  }

  #fail(key: string, { objects, secretName }: DesiredCertificate, why: string): void {
    this.#problems.set(key, why)
    this.#tell(objects, 'Warning', 'NotIssued', `no new certificate for the Secret ${secretName}: ${why}`)
  }

  #tell(objects: readonly KubernetesObject[], type: EventType, reason: string, message: string): void {
    if (this.#stopped.signal.aborted) return
    for (const object of objects)
      this.#events.record({ object, type, reason, message, component: 'skein-certificates' })
  }
}
