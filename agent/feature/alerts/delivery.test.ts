import { expect, test } from 'bun:test'
import { jobFailed } from './applications/warnings.ts'
import { deliver, greetingName } from './delivery.ts'
import { notificationOf } from './notification.ts'
import { parseReceiver } from './receiver.ts'
import { AlertingCluster } from './test/alerting-cluster.ts'
import { detectFormat } from './webhook-formats.ts'

const wrong = Array.from({ length: 900 }, (_, id) => ({ id: `${id}`, text: '<users/all> größer'.repeat(3), nodes: [] }))
const flood = notificationOf('shop', { wrong, over: [] }, 0)

async function sent(format: string, response = new Response()) {
  const got = { url: '', body: '' }
  await using server = Bun.serve({
    hostname: '127.0.0.1',
    port: 0,
    async fetch(request) {
      Object.assign(got, { url: request.url, body: await request.text() })
      return response
    },
  })
  const outcome = await deliver(
    parseReceiver('chat', { webhook: `${server.url}hush?chat_id=-7`, token: 'quiet', format }),
    flood,
  )
  return { ...got, ...outcome }
}

test.each([
  ['slack', 'text', 40_000, { mrkdwn: false }],
  ['discord', 'content', 2000, { allowed_mentions: { parse: [] } }],
  ['telegram', 'text', 4096, { chat_id: '-7', link_preview_options: { is_disabled: true } }],
  ['google-chat', 'text', 4096, {}],
])('%s gets only its own fields, within its size limit', async (format, key, limit, others) => {
  const { [key]: text, ...rest } = JSON.parse((await sent(format)).body)
  expect(rest).toEqual(others)
  expect(Buffer.byteLength(text)).toBeLessThanOrEqual(limit)
  expect(text).toEndWith('more: see skein status')
})

test('ntfy gets plain text, and Teams a card beside the usual fields', async () => {
  expect(await sent('ntfy')).toMatchObject({
    url: expect.stringContaining('title=Skein'),
    body: expect.stringMatching(/^Cluster/),
  })
  const teams = JSON.parse((await sent('teams')).body)
  expect(teams).toMatchObject({
    cluster: 'shop',
    type: 'message',
    attachments: [{ content: { type: 'AdaptiveCard' } }],
  })
  expect(JSON.stringify(teams.attachments).length).toBeLessThan(28_000)
})

test('the format follows from the URL', () => {
  const urls = [
    'discord.com/api/webhooks/1/a',
    'discord.com/api/webhooks/1/a/slack',
    'notdiscord.com',
    'a.logic.azure.com',
  ]
  expect(urls.map((url) => detectFormat(new URL(`https://${url}`)))).toEqual(['discord', 'json', 'json', 'teams'])
  expect(() => parseReceiver('a', { webhook: 'http://127.0.0.1/', format: 'telegram' })).toThrow('chat_id')
})

test('a refusal is quoted without secrets', async () => {
  const { problem } = await sent('json', new Response('no channel\n/hush for quiet', { status: 404 }))
  expect(problem).toEndWith('404: no channel /* for *')
})

test('mail greets with a domain', () => {
  expect(['pi', 'pi.example.net'].map((host) => greetingName(host, 'a@example.org'))).toEqual([
    'example.org',
    'pi.example.net',
  ])
})

test('heartbeats need no calls between nodes, and stop while alerts cannot be delivered', async () => {
  await using cluster = await AlertingCluster.open(3, { receivers: ['ops', 'heartbeat'] })
  await cluster.during(1)
  cluster.takeCalls()
  await cluster.during(10)
  expect([cluster.heartbeats, cluster.takeCalls()]).toEqual([3, []])
  cluster.barred.add('ops')
  cluster.published = [jobFailed({ kind: 'Job', namespace: 'shop', name: 'report' })]
  await cluster.during(10)
  expect(cluster.heartbeats).toBe(3)
  cluster.barred.clear()
  expect(await cluster.during(11)).toEqual([expect.stringContaining('Wrong: the Job shop/report has failed')])
  expect(cluster.heartbeats).toBeGreaterThan(3)
  expect(cluster.takeCalls().join()).not.toContain('notify-changed')
})
