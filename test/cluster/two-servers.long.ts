import '../lab/needs-root.ts'
import { afterAll, beforeAll, expect, test } from 'bun:test'
import { rm } from 'node:fs/promises'
import { addIpv6 } from '../lab/ip-families.ts'
import type { Server } from '../lab/server.ts'
import { TwoServers } from '../lab/sites/two-servers.ts'
import { until } from '../lab/until.ts'

let pair: TwoServers
beforeAll(async () => {
  pair = await TwoServers.open('two-servers-long')
  await pair.start()
}, 400_000)
afterAll(() => pair?.close(), 120_000)

function scene(title: string, run: () => Promise<void>): void {
  test(
    title,
    () =>
      run().catch(async (error) => {
        for (const server of pair.servers) console.error(`--- ${server.name}\n${await server.logTail()}`)
        throw error
      }),
    600_000,
  )
}

const warns = (server: Server, code: string) =>
  until(`${server.name} warns of ${code}`, async () => JSON.stringify((await server.status()) ?? '').includes(code))

const siteLogVoters = (server: Server, count: number) =>
  until(`the site log has ${count} voters`, async () => {
    const log = (await server.status())?.siteLog
    return Boolean(log?.leader) && log!.voters.length === count && (count === 1 || /^witness/.test(log!.arbiter ?? ''))
  })

scene('without a witness, the only voter hands its vote over at a graceful stop', async () => {
  const [a, b] = pair.servers
  expect((await a.status())!.quorum!.voters).toEqual([a.name])
  await a.end('SIGTERM')
  await pair.write(b, 'without-the-first')
  await a.up()
  await pair.write(a, 'with-the-first')
})

scene('a witness is tested before it is stored, and costs under 5 MB a day for both logs', async () => {
  const [a] = pair.servers
  expect(await a.ask('witness', 'set', '192.168.1.1').catch(String)).toContain('does not respond on UDP port 49741')
  await a.kubectl(['create', 'namespace', 'retail'])
  await a.kubectl(['label', 'namespace', 'retail', 'skein.local/site=shop'])
  await pair.setWitness(pair.startLanWitness())
  await siteLogVoters(a, 2)
  const rules = `table inet count {
    chain in { type filter hook input priority -10; udp dport 49741 counter; }
    chain out { type filter hook output priority -10; udp sport 49741 counter; }
    chain cut { type filter hook forward priority -10; iifname "wan" drop; oifname "wan" drop; }
  }\n`
  await pair.router.output(['nft', '-f', '-'], { stdin: rules })
  const seconds = Number(process.env.SECONDS_IDLE ?? 300)
  await Bun.sleep(1000 * seconds)
  const counters = (await pair.router.output(['nft', 'list', 'table', 'inet', 'count'])).matchAll(/bytes (\d+)/g)
  const mbPerDay = ([...counters].reduce((sum, [, bytes]) => sum + Number(bytes), 0) * 86_400) / seconds / 1e6
  console.log(`witness traffic: ${mbPerDay.toFixed(1)} MB a day`)
  expect(mbPerDay).toBeWithin(0.1, 5)
})

scene('with the line down, both logs survive the death of either server', async () => {
  for (const role of ['leader', 'follower']) {
    const [leader, follower] = await pair.paired('witness')
    const [victim, survivor] = role === 'leader' ? [leader, follower] : [follower, leader]
    await siteLogVoters(survivor, 2)
    await pair.cluster.unplug(victim)
    const startMs = performance.now()
    const written = pair.write(survivor, `without-${role}`).then(() => performance.now() - startMs)
    await victim.powerOff()
    console.log(`a write succeeded ${Math.round(await written)} ms after the ${role} died`)
    await siteLogVoters(survivor, 1)
    await pair.powerOn(victim)
  }
})

scene('a graceful stop needs no witness, and a witness without its disk is reported', async () => {
  const [leader, follower] = await pair.paired('witness')
  await pair.stopLanWitness()
  await leader.end('SIGTERM')
  await pair.write(follower, 'during-restart')
  await rm(pair.witnessDirectory, { recursive: true })
  const address = pair.startLanWitness()
  await leader.up()
  await warns(leader, 'it has another key')
  await pair.setWitness(address)
})

scene('if both continue by the router, the former follower saves its state and returns', async () => {
  await pair.servers[0].kubectl(['patch', 'site', 'shop', '--type=merge', '-p', '{"spec":{"tieBreaker":"router"}}'])
  await pair.servers[0].ask('witness', 'remove')
  const [leader, follower] = await pair.paired('router')
  const ports = JSON.parse(await pair.router.output(['bridge', '-j', 'link', 'show'])) as { ifname: string }[]
  const isolate = (state: string) =>
    Promise.all(
      ports.map(({ ifname }) => pair.router.output(['bridge', 'link', 'set', 'dev', ifname, 'isolated', state])),
    )
  await isolate('on')
  await Promise.all([pair.write(leader, 'kept'), pair.write(follower, 'forwarded')])
  // The first write was also queued for the leader, which may still receive it.
  await pair.write(follower, 'overruled')
  await isolate('off')
  await warns(follower, 'newer-state-kept')
  await pair.paired('router')
  await follower.ready()
  const names = await follower.kubectl(['get', 'configmaps'])
  expect(names).toContain('kept')
  expect(names).not.toContain('overruled')
})

scene('a witness decides over IPv6', async () => {
  await addIpv6(pair.router, 'fd07::1', 'lan')
  for (const [index, { host }] of pair.servers.entries()) await addIpv6(host, `fd07::${index + 2}`)
  await pair.stopLanWitness()
  pair.startLanWitness('--listen', '::')
  await pair.setWitness('[fd07::1]')
  const [leader, follower] = await pair.paired('witness')
  await siteLogVoters(follower, 2)
  await pair.powerOff(leader)
  await pair.write(follower, 'over-ipv6')
  await siteLogVoters(follower, 1)
})
