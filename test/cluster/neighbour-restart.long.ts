import { afterAll, expect, test } from 'bun:test'
import { finishRequests, startRequests } from '../lab/sites/pod-requests.ts'
import { SiteCluster } from '../lab/sites/site-cluster.ts'

let cluster: SiteCluster
afterAll(() => cluster?.close(), 300_000)

test('restarts of agents break no connection between neighbours, and lose no DNS query', async () => {
  cluster = await SiteCluster.open('nbrestart', { nodes: 3, publicMembers: 1, perSite: 2, siteNames: ['shop'] })
  await cluster.start()
  const [admin, { uplink, servers }] = [cluster.servers[0]!, cluster.sites[1]!]
  const script = `mkdir -p /www/cgi-bin; cd /www; echo ok >index.html
printf '#!/bin/sh\\necho; printf . >>/streams; until [ -e /stop ]; do echo .; sleep 0.1; done; echo end' >cgi-bin/stream
chmod +x cgi-bin/stream; exec httpd -f`
  const place = ['--image=skein.local/busybox:1', '--overrides={"spec":{"nodeName":"n3"}}', '--labels=app=web']
  await admin.kubectl(['run', 'web', ...place, '--command', '--', 'sh', '-c', script])
  await admin.kubectl(['create', 'service', 'nodeport', 'web', '--tcp=80', '--node-port=30080'])
  const curl = (path: string) => uplink.run(['curl', '-sS', `http://192.168.2.2:30080/${path}`], { timeoutMs: 300_000 })
  await cluster.until('the pod responds through its neighbour', async () => (await curl('')).exitCode === 0)
  await startRequests(admin, 'n2', { byName: 'http://web/' })
  const stream = curl('cgi-bin/stream')
  for (const server of servers) {
    await server.end('SIGTERM')
    // Long enough for the neighbour to notice.
    await Bun.sleep(1500)
    await server.up()
    // Transports are selected again during this time.
    await Bun.sleep(8000)
  }
  await admin.kubectl(['exec', 'web', '--', 'touch', '/stop'])
  const { stdout, stderr } = await stream
  const { byName } = await finishRequests(admin, ['n2'])
  // A lost query is repeated after 5 s. One may be in the socket when an agent stops.
  expect([stdout.slice(-4), stderr, byName!.failed, byName!.over5s <= 1]).toEqual(['end\n', '', 0, true])
}, 600_000)

test('forwarded connections survive killed agents, within a site and between sites', async () => {
  const [admin, { uplink }] = [cluster.servers[0]!, cluster.sites[1]!]
  const inPod = (script: string) => admin.kubectl(['exec', 'web', '--', 'sh', '-c', script])
  await inPod('rm /stop /streams')
  const streams = ['192.168.2.2', '51.10.0.1'].map((address) =>
    uplink.run(['curl', '-sS', `http://${address}:30080/cgi-bin/stream`], { timeoutMs: 300_000 }),
  )
  await cluster.until('both streams are open', async () => (await inPod('cat /streams')).startsWith('..'))
  for (const server of cluster.servers) {
    await server.end('SIGKILL')
    await Bun.sleep(3000)
    await server.up()
    await Bun.sleep(4000)
  }
  await inPod('touch /stop')
  const ends = (await Promise.all(streams)).map(({ stdout, stderr }) => stderr || stdout.slice(-4))
  expect(ends).toEqual(['end\n', 'end\n'])
}, 600_000)

test("a killed agent's pods stay reachable from its neighbour", async () => {
  const [client, killed] = cluster.sites[1]!.servers
  const address = await client!.kubectl(['get', 'pod', 'web', '-o', 'jsonpath={.status.podIP}'])
  const responds = async () => (await client!.host.run(['curl', '-m', '1', `http://${address.trim()}/`])).exitCode === 0
  await killed!.end('SIGKILL')
  // Long enough for the route to be given up, and for the path to become idle.
  await Bun.sleep(60_000)
  await cluster.until('the pod responds', responds)
}, 600_000)
