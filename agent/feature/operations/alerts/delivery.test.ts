import { expect, test } from 'bun:test'
import { jobFailed } from './applications/warnings.ts'
import { deliver, greetingName } from './delivery.ts'
import { notificationOf } from './notification.ts'
import { parseReceiver } from './receiver.ts'
import { alertRisks } from './risks.ts'
import { AlertingCluster, warningOf } from './test/alerting-cluster.ts'
import { detectFormat } from './webhook-formats.ts'

const wrong = Array.from({ length: 900 }, (_, id) => ({ id: `${id}`, text: '<users/all> größer'.repeat(3), nodes: [] }))
const flood = notificationOf('shop', { wrong, over: [] }, 0)

async function sent(format: string, response = new Response(), login = '') {
  const got = { url: '', body: '', authorization: '' }
  await using server = Bun.serve({
    hostname: '127.0.0.1',
    port: 0,
    async fetch(request) {
      Object.assign(got, {
        url: request.url,
        body: await request.text(),
        authorization: request.headers.get('authorization'),
      })
      return response
    },
  })
  const url = `http://${login}${server.url.host}/hush?chat_id=-7&parse_mode=HTML&text=hi`
  const target: Record<string, string> = format === 'heartbeat' ? { heartbeat: url } : { webhook: url, format }
  const outcome = await deliver(parseReceiver('chat', login ? target : { ...target, token: 'quiet' }), flood)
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
  expect(text).toEndWith('more: see skein health')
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
  expect(await cluster.during(11)).toEqual([expect.stringContaining('Problem: the Job shop/report has failed')])
  expect(cluster.heartbeats).toBeGreaterThan(3)
  expect(cluster.takeCalls().join()).not.toContain('notify-changed')
})

test('Telegram gets neither the text nor the markup mode of a URL copied from an example', async () => {
  expect((await sent('telegram')).url).toEndWith('?chat_id=-7')
})

test.each([':secret', 'secret:', 'ann:50%secret'])('the login %s in a URL is sent, and never quoted', async (login) => {
  const { authorization, problem } = await sent('json', new Response(login, { status: 401 }), `${login}@`)
  expect(authorization).toBe(`Basic ${btoa(login)}`)
  expect(problem).not.toContain('secret')
})

test('a heartbeat for a check that Healthchecks.io does not know has failed', async () => {
  expect((await sent('heartbeat', new Response('OK (not found)'))).problem).toContain('has no check')
  expect((await sent('heartbeat', new Response('OK'))).problem).toBeUndefined()
})

test('a failed heartbeat is retried within its interval', async () => {
  await using cluster = await AlertingCluster.open(1, { receivers: ['heartbeat'] })
  cluster.barred.add('heartbeat')
  await cluster.during(12)
  cluster.barred.clear()
  await cluster.during(5)
  expect(cluster.heartbeats).toBe(1)
})

test('after an outage, receivers are not alerted about each other because there is a heartbeat', async () => {
  await using cluster = await AlertingCluster.open(1, { receivers: ['ops', 'chat', 'heartbeat'] })
  cluster.barred.add('s1')
  cluster.published = [jobFailed({ kind: 'Job', namespace: 'shop', name: 'report' })]
  await cluster.during(20)
  cluster.barred.clear()
  expect((await cluster.during(12)).join()).not.toContain('no node can deliver')
})

const routingKey = 'e9'.repeat(16)

/** Beyond its quota, it refuses requests and repeats them in the response. */
function serveEvents() {
  const state = { events: [] as Record<string, unknown>[], quota: Infinity, lastBody: '' }
  const server = Bun.serve({
    hostname: '127.0.0.1',
    port: 0,
    async fetch(request) {
      const text = await request.text()
      if (state.events.length >= state.quota) return new Response(text, { status: 429 })
      if (text.includes('unacceptable') || request.headers.get('content-type') !== 'application/json')
        return new Response('', { status: 400 })
      state.lastBody = text
      state.events.push(JSON.parse(text))
      return new Response('', { status: 202 })
    },
  })
  return Object.assign(state, { webhook: server.url.href, [Symbol.asyncDispose]: () => server.stop(true) })
}

test('PagerDuty gets each alert once despite its rate limit, and resolves it by the same key', async () => {
  await using service = serveEvents()
  await using cluster = await AlertingCluster.open(2)
  cluster.settings = { webhook: service.webhook, 'routing-key': `${routingKey}\n` }
  cluster.warnings.s2 = Array.from({ length: 24 }, (_, index) => warningOf(`code-${index}`, 'slow'))
  cluster.warnings.s2.push(warningOf('fire', 'hot', { severity: 'critical' }))
  service.quota = 2
  await cluster.during(2)
  expect(cluster.notifier('s1').warnings[0]!.text).toContain('429: {"routing_key":"*"')
  service.quota = Infinity
  await cluster.during(3)
  cluster.warnings.s2 = []
  await cluster.during(3)
  const payload = { summary: '[shop] hot', source: 's2', severity: 'critical' }
  expect(service.events[0]).toMatchObject({ routing_key: routingKey, payload })
  const actions = Map.groupBy(service.events, (event) => event.dedup_key)
    .values()
    .map((events) => events.map((event) => event.event_action).join())
  expect([...actions]).toEqual(Array(25).fill('trigger,resolve'))
})

test('an alert that is always refused does not block the next, and long numbers keep their digits', async () => {
  await using service = serveEvents()
  await using cluster = await AlertingCluster.open(2)
  cluster.settings = { webhook: service.webhook, template: '{"room":1234567890123456789,"say":"$(text)"}' }
  cluster.warnings.s2 = [warningOf('first', 'unacceptable', { severity: 'critical' }), warningOf('second', 'slow')]
  await cluster.during(3)
  expect(service.lastBody).toBe('{"room":1234567890123456789,"say":"slow"}')
})

test('a template gets escaped values, and is never quoted', async () => {
  await using service = serveEvents()
  const receiver = parseReceiver('a', {
    webhook: service.webhook,
    template: '{"key":"hush","say":"$(status): $(text)"}',
  })
  const text = '","key":"$(id)\n'
  await deliver(receiver, notificationOf('shop', { wrong: [], over: [{ id: '1', text, nodes: [] }] }, 0))
  expect(service.events).toEqual([{ key: 'hush', say: `resolved: ${text}` }])
  service.quota = 0
  const { problem } = await deliver(receiver, notificationOf('shop', { wrong: [], over: [] }, 0))
  expect(problem).toContain('{"*":"*","*":"firing: This is a test')
})

test.each<[Record<string, string>, string]>([
  [{}, 'needs a routing-key'],
  [{ 'routing-key': 'short' }, '32 characters'],
  [{ 'routing-key': routingKey, format: 'slack' }, 'cannot be used with format'],
  [{ template: '{"a":$(text)}' }, 'expected a JSON object'],
  [{ template: '{"a":"$(txt)"}' }, 'only these variables'],
])('the settings %j are refused', (settings, message) => {
  expect(() => parseReceiver('a', { webhook: 'https://events.eu.pagerduty.com/v2/enqueue', ...settings })).toThrow(
    message,
  )
})

test.each<[Record<string, string>, boolean]>([
  [{}, true],
  [{ tls: 'required' }, false],
  [{ tls: 'optional' }, false],
  [{ smtp: 'localhost:2525' }, false],
  [{ smtp: '127.evil.test' }, true],
  [{ user: 'ann', password: 'hush' }, false],
])('mail with %j is a risk: %p', (keys, isRisk) => {
  const { risks } = alertRisks([parseReceiver('ops', { mail: 'ann@shop.test', smtp: 'mail.test', ...keys })])
  expect(risks.some(({ code }) => code === 'mail-unverified')).toBe(isRisk)
})
