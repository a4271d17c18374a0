import type { Client } from '../../../api/client/client.ts'
import { EventRecorder } from '../../../api/client/event/event-recorder.ts'
import type { Namespace, Node, Pod, PodStatus, Service } from '../../../api/schema/generated/types/core-v1.ts'
import type { EndpointSlice } from '../../../api/schema/generated/types/discovery-v1.ts'
import type { Clock } from '../../../mesh/clock/clock.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import { ThreadCalls } from '../../../mesh/thread/calls.ts'
import { startThread } from '../../../mesh/thread/thread.ts'
import type { Warning } from '../../framework/warning.ts'
import { watchSystemConfigMap } from '../cluster-state/system-config-map.ts'
import { createCounterBuffer, type DnsCounters, readCounters, sharedCounters } from './counters.ts'
import type { DnsCalls, LogMessage } from './dns.worker.ts'
import { stubDomainsConfigMapName } from './settings.ts'
import { readStubDomains, type StubDomains } from './stub-domains.ts'
import type { Server } from './upstream.ts'
import { exceedsSrvLimit } from './view.ts'
import { dnsSettingsInvalid } from './warnings.ts'

export interface ClusterDnsOptions {
  /** The service address that pods ask. */
  dnsAddress: string
  clusterDomain: string
  clusterCidr: string
  serviceCidr: string
  resolvConf?: string
  clock: Clock
  log: Logger
}

/** This node's DNS: the cluster's names from memory, all others by the site's name servers or the host's. It feeds dns.worker.ts. */
export class ClusterDns {
  /** Keys of the headless Services that exceed `maxSrvRecords`. */
  readonly withoutSrv = new Set<string>()
  readonly #options: ClusterDnsOptions
  readonly #thread: Worker = startThread('agent/network/dns/dns.worker.ts')
  readonly #calls: ThreadCalls
  readonly #counters: DnsCounters
  #site: StubDomains = { zones: new Map(), faults: [] }
  #following: { stop(): void } | undefined
  #nodes: Node[] = []
  #isStopped = false

  constructor(options: ClusterDnsOptions) {
    this.#options = options
    const { dnsAddress, clusterDomain, clusterCidr, serviceCidr, resolvConf = '/etc/resolv.conf', log } = options
    this.#calls = new ThreadCalls(this.#thread, 'dns', log)
    this.#thread.addEventListener('message', ({ data }: MessageEvent<LogMessage>) => {
      if (data.log) log[data.log[0]](data.log[1], data.log[2])
    })
    // As on the main thread, an uncaught error restarts the agent.
    this.#thread.addEventListener('error', ({ message }) => {
      throw new Error(`the DNS thread failed: ${message}`)
    })
    const counters = createCounterBuffer()
    this.#counters = sharedCounters(counters)
    this.#send('open', { dnsAddress, clusterDomain, resolvConf, counters })
    this.addRanges([clusterCidr, serviceCidr])
  }

  /** Resolves once the site's zones are known: before it listens, so that none of their names is asked for outside. */
  async followZones(client: Client, host: string): Promise<void> {
    const { clock, log } = this.#options
    const events = new EventRecorder(client, clock, log)
    const informer = watchSystemConfigMap({ client, log }, stubDomainsConfigMapName, (object) => {
      this.#site = readStubDomains(object?.data, this.#options, this.#site.zones)
      this.#send('setSite', this.#site)
      const [message] = this.#site.faults
      if (object && message)
        events.record({ object, type: 'Warning', reason: 'InvalidZones', message, component: 'skein-dns', host })
    })
    this.#following = informer
    await informer.synced()
  }

  /** Reverse lookups in these ranges are never forwarded. */
  addRanges(cidrs: string[]): void {
    this.#send('addRanges', cidrs)
  }

  setNodes(all: readonly Node[]): void {
    const nodes = all.map(({ metadata, status }) => ({
      metadata: { name: metadata?.name },
      status: { addresses: status?.addresses },
    }))
    if (!Bun.deepEquals(nodes, this.#nodes)) this.#send('setNodes', nodes)
    this.#nodes = nodes
  }

  /** Sets a Service and its EndpointSlices; without the Service, forgets it. `key` is `namespace/name`. */
  set(key: string, service: Service | undefined, slices: EndpointSlice[]): void {
    if (exceedsSrvLimit(service, slices)) this.withoutSrv.add(key)
    else this.withoutSrv.delete(key)
    this.#send('setService', key, service, slices)
  }

  setNamespace(namespace: Namespace): void {
    this.#send('setNamespace', namespace)
  }

  removeNamespace(name: string): void {
    this.#send('removeNamespace', name)
  }

  /** Takes a status from this node's worker; undefined once the pod is gone. Copies only the fields that DNS reads. */
  podChanged({ metadata, spec }: Pod, status: PodStatus | undefined): void {
    const { uid, namespace, labels } = metadata ?? {}
    const pod = { metadata: { uid, namespace, labels }, spec: { hostNetwork: spec?.hostNetwork, containers: [] } }
    this.#send('podChanged', pod, status && { phase: status.phase, podIP: status.podIP, podIPs: status.podIPs })
  }

  /** The site's `upstreamNameservers`, which are asked in place of the host's. */
  get siteUpstreams(): Server[] | undefined {
    return this.#site.zones.get('')
  }

  get warnings(): Warning[] {
    return this.#site.faults
      .slice(0, 1)
      .map((fault) => dnsSettingsInvalid(`kube-system/${stubDomainsConfigMapName}`, fault))
  }

  /** From here on it answers, with all that was set before. */
  listen(address: string, port: number): Promise<void> {
    return this.#calls.call('listen', address, port)
  }

  get counters(): DnsCounters {
    return readCounters(this.#counters)
  }

  /** Resolves when the ports are free. */
  async stop(): Promise<void> {
    if (this.#isStopped) return
    this.#isStopped = true
    this.#following?.stop()
    await this.#calls.call('close').finally(() => this.#calls.terminate())
  }

  #send<Call extends keyof DnsCalls>(call: Call, ...args: Parameters<DnsCalls[Call]>): void {
    if (!this.#isStopped) this.#thread.postMessage({ call, args })
  }
}
