/** Answers DNS queries. On the main thread they would wait for the API, the controllers and their garbage collection. */
import type { Namespace, Node, Pod, PodStatus, Service } from '../../../api/schema/generated/types/core-v1.ts'
import type { EndpointSlice } from '../../../api/schema/generated/types/discovery-v1.ts'
import { systemClock } from '../../../mesh/clock/clock.ts'
import type { LogFields, Logger } from '../../../mesh/logger/logger.ts'
import { collectAfterMessages } from '../../../mesh/thread/collect.ts'
import { type Address, addressOf, type Cidr, contains, parseCidr } from '../address/address.ts'
import { sharedCounters } from './counters.ts'
import { Resolver } from './resolver.ts'
import { DnsServer, type Resolve } from './server.ts'
import type { StubDomains } from './stub-domains.ts'
import { ServiceNameView } from './view.ts'
import { Zone } from './zone.ts'
import { ZoneForwarding } from './zone-forwarding.ts'

export interface DnsThreadOptions {
  dnsAddress: string
  clusterDomain: string
  resolvConf: string
  counters: SharedArrayBuffer
}

export interface LogMessage {
  log?: [level: Exclude<keyof Logger, 'child'>, message: string, fields?: LogFields]
}

export type DnsCalls = typeof calls

declare const self: Worker

const logAt =
  (level: NonNullable<LogMessage['log']>[0]) =>
  (message: string, fields?: LogFields): void =>
    self.postMessage({ log: [level, message, fields] } satisfies LogMessage)
const log: Logger = { debug() {}, info: logAt('info'), warn: logAt('warn'), error: logAt('error'), child: () => log }

const names = new ServiceNameView()
const ranges: Cidr[] = []
let forwarding: ZoneForwarding
let resolver: Resolver
let server: DnsServer | undefined

const calls = {
  open({ dnsAddress, clusterDomain, resolvConf, counters }: DnsThreadOptions): void {
    const { dns, forwarder } = sharedCounters(counters)
    const address = addressOf(dnsAddress)
    const isClusterAddress = (one: Address): boolean => ranges.some((range) => contains(range, one))
    forwarding = new ZoneForwarding({ resolvConf, ownAddresses: [address], clock: systemClock, log }, forwarder)
    resolver = new Resolver(new Zone({ clusterDomain, dnsAddress: address, isClusterAddress }), names, forwarding, dns)
  },
  async listen(address: string, port: number): Promise<void> {
    const resolve: Resolve = (bytes, isTcp, client) => resolver.resolve(bytes, isTcp, client)
    server = await DnsServer.listen({ address, port, resolve, log })
    void forwarding.ofHost.refresh()
  },
  close(): void {
    server?.stop()
    forwarding.close()
  },
  setSite({ zones, hosts }: StubDomains): void {
    forwarding.setZones(zones)
    if (hosts) resolver.hostNames.hosts = hosts
  },
  addRanges: (cidrs: string[]): void => void ranges.push(...cidrs.map(parseCidr)),
  setNodes: (nodes: Node[]): void => resolver.hostNames.setNodes(nodes),
  setService: (key: string, service: Service | undefined, slices: EndpointSlice[]): void =>
    names.set(key, service, slices),
  setNamespace: (namespace: Namespace): void => names.setNamespace(namespace),
  removeNamespace: (name: string): void => names.removeNamespace(name),
  podChanged: (pod: Pod, status: PodStatus | undefined): void => names.networks.podChanged(pod, status),
}

/** A message without an ID gets no response, so that a change does not wake the main thread again. */
self.onmessage = async ({ data }: MessageEvent<{ id?: number; call: keyof DnsCalls; args: unknown[] }>) => {
  const { id, call, args } = data
  try {
    await (calls[call] as (...args: unknown[]) => unknown)(...args)
    if (id !== undefined) self.postMessage({ id })
  } catch (error) {
    if (id === undefined) log.error('DNS cannot apply a change', { call, error: (error as Error).message })
    else self.postMessage({ id, error: (error as Error).message })
  }
}
collectAfterMessages(self)
