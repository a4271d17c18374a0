import { isIP } from 'node:net'
import type { Clock } from '../../../mesh/clock/clock.ts'
import { msUntilNextTick } from '../../../mesh/clock/interval-boundary.ts'
import type { KeyedCertificate } from '../../../mesh/identity/certificate.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import { Reconciler } from '../../framework/reconciler.ts'
import { isRenewalDue, openServingCertificate, type ServingNames } from './serving.ts'
import type { ServingCa } from './trust.ts'

export interface RenewalOptions {
  /** File of the certificate. */
  path: string
  authority: ServingCa
  names: ServingNames
  clock: Clock
  log: Logger
  /** Default a year. */
  lifetimeMs?: number
  /** The interval between expiry checks. Default 10 s, or less for a very short lifetime. */
  lookMs?: number
}

/** Checks are frequent because machines suspend and cluster time can jump, by years if a clock has no battery. */
const longestLookMs = 10_000
const looksALife = 60
/** Intervals to wait after any renewal attempt, so that a full disk or an expired CA does not keep the node busy. */
const pauseLooks = 6

/**
 * Renews this node's serving certificate after two thirds of its lifetime. Works offline: every node has the CA key.
 */
export class CertificateRenewal {
  readonly #options: RenewalOptions
  readonly #serve: (certificate: KeyedCertificate) => void
  #current: KeyedCertificate
  #authority: ServingCa
  /** The CA that has signed `#current`. */
  #issuer: ServingCa
  /** Names and addresses in addition to those in the options. */
  #hosts: string[] = []
  #opening: Promise<unknown> | undefined
  readonly #reconciler: Reconciler

  /** `current` is already being served. `serve` is called with each new certificate. */
  constructor(options: RenewalOptions, current: KeyedCertificate, serve: (certificate: KeyedCertificate) => void) {
    this.#options = options
    this.#current = current
    this.#authority = this.#issuer = options.authority
    this.#serve = serve
    const {
      log,
      lifetimeMs = Number.POSITIVE_INFINITY,
      lookMs = Math.min(longestLookMs, lifetimeMs / looksALife),
    } = options
    this.#reconciler = new Reconciler({
      reconcile: async () => {
        const hasNewCa = this.#issuer.keyPem !== this.#authority.keyPem
        if (!hasNewCa && !isRenewalDue(this.#current, options.clock.nowMs(), options.lifetimeMs))
          return msUntilNextTick(lookMs)
        await this.#open()
        log.info('the serving certificate was renewed')
        return pauseLooks * lookMs
      },
      failed: ({ message }) => log.warn('the serving certificate could not be renewed; retrying', { error: message }),
      retry: pauseLooks * lookMs,
    })
    this.#reconciler.wakeAfter(lookMs)
  }

  /** Adds these names and addresses to all future certificates. Resolves once a certificate with them is served. */
  cover(hosts: string[]): Promise<void> {
    this.#hosts = hosts
    return this.#open()
  }

  /** Replaces the certificate if this is another CA. */
  useCa(authority: ServingCa): void {
    this.#authority = authority
    this.#reconciler.wake()
  }

  async stop(): Promise<void> {
    await this.#reconciler.stop()
    await this.#opening
  }

  /** Calls are serialized because they write the same file. */
  #open(): Promise<void> {
    const opened = Promise.resolve(this.#opening).then(async () => {
      const { path, names, clock, lifetimeMs } = this.#options
      const authority = this.#authority
      const dnsNames = [...names.dnsNames, ...this.#hosts.filter((host) => !isIP(host))]
      const addresses = [...names.addresses, ...this.#hosts.filter(isIP)]
      const next = await openServingCertificate(path, authority, { dnsNames, addresses }, clock.nowMs(), lifetimeMs)
      if (next.certificatePem !== this.#current.certificatePem) this.#serve(next)
      this.#current = next
      this.#issuer = authority
    })
    this.#opening = Promise.allSettled([opened])
    return opened
  }
}
