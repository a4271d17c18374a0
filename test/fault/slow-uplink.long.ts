import { afterAll, expect, test } from 'bun:test'
import { join } from 'node:path'
import { Lab } from '../lab/lab.ts'

const [writers, writes] = [200, 1000]

let lab: Lab | undefined
afterAll(() => lab?.close(), 300_000)

test(`${writers} who write at once behind an uplink of 2 Mbit/s are slowed, and served`, async () => {
  lab = await Lab.forTest('uplink')
  const equipment = { flags: ['--dht', 'none'], images: ['busybox'] }
  const [leader, shop] = [await lab.publicServer('s1', 1, equipment), await lab.publicServer('s2', 2, equipment)]
  await leader.up()
  await leader.pack([shop])
  await shop.up()
  await leader.kubectl(['create', 'rolebinding', 'writer', '--clusterrole=edit', '--serviceaccount=default:default'])
  const token = (await leader.kubectl(['create', 'token', 'default'])).trim()
  await shop.host.output('tc qdisc add dev wan root tbf rate 2mbit burst 16k latency 400ms'.split(' '))

  const body = JSON.stringify({ metadata: { generateName: 'sale-' }, data: { text: 'x'.repeat(4000) } })
  const codes = await shop.host.output([
    'curl',
    '--silent',
    '--insecure',
    '--parallel',
    '--parallel-max',
    `${writers}`,
    '--oauth2-bearer',
    token,
    '--json',
    body,
    '--output',
    join(shop.directory, 'answer'),
    '--write-out',
    '%{http_code}\n',
    `https://127.0.0.1:6443/api/v1/namespaces/default/configmaps?fieldManager=till-[1-${writes}]`,
  ])
  const served = codes.match(/201/g)?.length ?? 0
  console.log(`${served} of ${writes} writes were acknowledged`)
  expect(served).toBeGreaterThan(writes * 0.95)
}, 900_000)
