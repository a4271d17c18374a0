import { existsSync } from 'node:fs'
import { createWorkQueue } from '../../../../../api/client/work-queue.ts'
import { configmaps } from '../../../../../api/schema/generated/resources.ts'
import type { ConfigMap } from '../../../../../api/schema/generated/types/core-v1.ts'
import { watchSystemConfigMap } from '../../../../network/cluster-state/system-config-map.ts'
import { planName, readPlan } from '../../../../network/ownership/announcement-plan.ts'
import {
  type ApiAddress,
  apiAddressesOf,
  apiAddressName,
  apiAddressText,
} from '../../../../network/ownership/api-address.ts'
import { isMachineStopping } from '../../../../worker/shutdown/inhibitor-lock.ts'
import type { Announcer, AnnouncerOptions } from './announcer.ts'

export interface AnnouncedAddressesOptions extends AnnouncerOptions {
  /** What this node was given by `--api-address`. */
  ownApiAddresses?: readonly ApiAddress[]
  /** Resolves once the API's certificate covers these hosts too. */
  certify?(hosts: string[]): Promise<void>
  /** A practice cluster announces nothing, because the original may be on the same network. */
  isPractice?: boolean
}

/** Watches the cluster's pool and API addresses. The announcer is loaded when there is a first address. */
export class AnnouncedAddresses {
  plan = readPlan(undefined)
  announcer: Announcer | undefined
  readonly #options: AnnouncedAddressesOptions
  readonly #queue
  readonly #informers
  #stored: ConfigMap | undefined
  #isSynced = false
  #isStopped = false

  constructor(options: AnnouncedAddressesOptions) {
    this.#options = options
    const work = (key: string) => (key === 'store' ? this.#storeOwn() : this.#announce())
    this.#queue = createWorkQueue({ work, log: options.log, concurrency: 2, maxDelayMs: 30_000 })
    this.#informers = [
      watchSystemConfigMap(options, planName, (configMap) => {
        this.plan = readPlan(configMap)
        this.#queue.add('announce')
      }),
      watchSystemConfigMap(options, apiAddressName, (configMap) => this.#apiChanged(configMap)),
    ]
  }

  async start(): Promise<void> {
    await Promise.all(this.#informers.map((informer) => informer.synced()))
    this.#isSynced = true
    this.#apiChanged(this.#stored)
  }

  /** Includes this node's own flag even before it is stored in the cluster. */
  get api(): ApiAddress[] {
    // A practice cluster's kubeconfigs must not lead to the original, which would accept them.
    if (!this.#options.apiEndpoint || this.#options.isPractice) return []
    return apiAddressesOf({ ...this.#stored?.data, [this.#options.nodeName]: this.#ownText })
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    for (const informer of this.#informers) informer.stop()
    // Not awaited, because without quorum a write takes seconds to fail.
    void this.#queue.stop()
    await this.announcer?.stop({ keepsAddresses: !(await isMachineStopping()) })
  }

  get #ownText(): string {
    return this.#options.ownApiAddresses?.map(apiAddressText).join(' ') ?? ''
  }

  #apiChanged(configMap: ConfigMap | undefined): void {
    this.#stored = configMap
    this.#queue.add('announce')
    if (this.#options.apiEndpoint) this.#queue.add('store')
  }

  async #announce(): Promise<void> {
    // The responder would give up the addresses that are missing from an incomplete first order.
    if (!this.#isSynced || this.#options.isPractice) return
    const { plan, api } = this
    const isNeeded = plan.addresses.length + api.length > 0 || existsSync(this.#options.files.directory)
    if (this.announcer === undefined && !isNeeded) return
    const { Announcer } = await import('./announcer.ts')
    if (this.#isStopped) return
    this.announcer ??= new Announcer(this.#options)
    let certified: ApiAddress[] = []
    try {
      await this.#options.certify?.(api.map(({ host }) => host))
      certified = api
    } finally {
      this.announcer.set(plan, certified)
    }
  }

  async #storeOwn(): Promise<void> {
    const { client, nodeName } = this.#options
    const text = this.#ownText
    if ((this.#stored?.data?.[nodeName] ?? '') === text) return
    const all = client.resource(configmaps, 'kube-system')
    if (this.#stored === undefined) await all.create({ metadata: { name: apiAddressName }, data: { [nodeName]: text } })
    else await all.patch(apiAddressName, { data: { [nodeName]: text || null } }, { type: 'merge' })
  }
}
