import { lookup, Resolver } from 'node:dns/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import { openProvider } from './open.ts'
import { type AddedRecord, type DnsSettings, enclosingZones } from './provider.ts'

/** A firewall or split-horizon DNS can hide a record from this node, so the CA is asked anyway after this time. */
const propagationMs = 2 * 60_000
/** An anycast server may update its other locations later than the nearest one. */
const anycastMs = 10_000
const resolverOptions = { timeout: 3000, tries: 1 }

/** An acme-dns account holds only two values, so orders take turns. The controller's concurrency limits the queue. */
let acmeDnsTurn: Promise<void> = Promise.resolve()

/** Publishes the domain's challenge values while `work` runs. */
export function withRecords(
  settings: DnsSettings,
  domain: string,
  values: readonly string[],
  signal: AbortSignal,
  work: () => Promise<void>,
): Promise<void> {
  const run = async () => {
    signal.throwIfAborted()
    const add = openProvider(settings)
    const added: AddedRecord[] = []
    try {
      for (const value of values) added.push(await add(domain, value))
      await untilVisible(added[0]!.name, values, settings.checkServers, signal)
      await work()
    } finally {
      // After an election, the next leader needs the same records. A leftover record is harmless.
      if (!signal.aborted) await Promise.allSettled(added.map(({ remove }) => remove()))
    }
  }
  if (settings.provider !== 'acme-dns') return run()
  acmeDnsTurn = acmeDnsTurn.then(run, run)
  return acmeDnsTurn
}

async function untilVisible(
  name: string,
  values: readonly string[],
  given: string[],
  signal: AbortSignal,
): Promise<void> {
  const servers = given.length > 0 ? given : await nameServersOf(name)
  const isVisibleAt = async (server: string) => {
    const resolver = new Resolver(resolverOptions)
    resolver.setServers([server])
    const found = (await resolver.resolveTxt(name).catch((): string[][] => [])).flat()
    return values.every((value) => found.includes(value))
  }
  for (const endMs = performance.now() + propagationMs; performance.now() < endMs;) {
    if (servers.length > 0 && (await Promise.all(servers.map(isVisibleAt))).every(Boolean)) break
    await sleep(2000, undefined, { signal })
  }
  if (given.length === 0) await sleep(anycastMs, undefined, { signal })
}

/** Empty if they cannot be found. A recursive resolver is no substitute, because it caches a record's absence. */
async function nameServersOf(name: string): Promise<string[]> {
  const resolver = new Resolver(resolverOptions)
  for (const zone of enclosingZones(name).slice(0, -1)) {
    const hosts = await resolver.resolveNs(zone).catch((): string[] => [])
    const found = await Promise.allSettled(hosts.slice(0, 8).map((host) => lookup(host)))
    if (hosts.length > 0) return found.flatMap((one) => (one.status === 'fulfilled' ? one.value.address : []))
  }
  return []
}
