import { afterAll, expect, test } from 'bun:test'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLogger as log } from '../../../mesh/logger/logger.ts'
import { messageOf } from '../../../test/lab/failure.ts'
import { failureText, type HealthFailure } from '../../framework/health.ts'
import { linkedPeers } from '../../framework/test/peers.ts'
import type { Notification } from './notification.ts'
import { Notifier } from './notifier.ts'
import { servePeerCalls } from './peer-rpc.ts'
import { parseReceiver } from './receiver.ts'

const root = mkdtempSync(join(tmpdir(), 'skein-notify-'))
/** Nodes and receivers that the webhook refuses. */
const barred = new Set<string>()
const arrived: string[] = []
const webhook = Bun.serve({
  hostname: '127.0.0.1',
  port: 0,
  async fetch(request) {
    const [, receiver = '', node = ''] = new URL(request.url).pathname.split('/')
    if (request.headers.get('authorization') !== 'Bearer hush') return new Response('', { status: 401 })
    if (barred.has(node) || barred.has(receiver)) return Response.redirect('/elsewhere')
    const { text } = (await request.json()) as Notification
    arrived.push(`${receiver} by ${node}: ${text.split('\n').slice(1).join(' | ')}`)
    return new Response()
  },
})
afterAll(async () => {
  await webhook.stop(true)
  rmSync(root, { recursive: true, force: true })
})

async function clusterOf(count: number, names = ['ops']) {
  barred.clear()
  const directory = mkdtempSync(join(root, 'cluster-'))
  const { network, all } = linkedPeers(count, 0)
  const remarks: Record<string, string[]> = {}
  const failures: Record<string, HealthFailure[]> = {}
  let nowMs = 1e12
  const clock = { nowMs: () => nowMs, monotonicMs: () => nowMs }
  const nodes = new Map<string, Notifier>()
  const restart = async () => {
    for (const peers of all) {
      const nodeName = peers.links.self
      const receivers = () =>
        names.map((name) =>
          parseReceiver(name, { webhook: `${webhook.url}${name}/${nodeName}/hush`, token: 'hush\r\n' }),
        )
      const status = async () => ({
        parts: [],
        failures: failures[nodeName],
        remarks: [
          ...(failures[nodeName] ?? []).map(failureText),
          ...(remarks[nodeName] ?? []),
          ...nodes.get(nodeName)!.warnings.map(({ line }) => line),
        ],
      })
      nodes.set(
        nodeName,
        await Notifier.open({
          clusterName: 'shop',
          nodeName,
          peers,
          receivers,
          status,
          file: join(directory, nodeName),
          clock,
          log,
        }),
      )
    }
  }
  await restart()
  for (const { tunnels, links } of all) servePeerCalls(tunnels, async () => nodes.get(links.self)!)
  /** What arrives in this time. */
  const during = async (minutes: number) => {
    for (let round = 0; round < 4 * minutes; round++) {
      nowMs += 15_000
      await Promise.all([...nodes.values()].map((node) => node.round().then(() => node.sent())))
    }
    return arrived.splice(0)
  }
  return { network, remarks, failures, nodes, during, restart }
}

test('a failing health check is told at the next round, and once', async () => {
  const { failures, during } = await clusterOf(3)
  failures.s3 = [{ check: 'pod-to-pod', message: 'pods on this node cannot reach each other', remedy: 'open it' }]
  expect(await during(0.25)).toEqual(['ops by s1: Wrong: on s3: pods on this node cannot reach each other: open it'])
  expect(await during(3)).toEqual([])
})

test('what lasts is told once, whatever its figures and through restarts, and once when it is over', async () => {
  const { remarks, during, restart } = await clusterOf(3)
  remarks.s3 = ['a hiccup']
  expect(await during(0.75)).toEqual([])
  Object.assign(remarks, {
    s2: ['900 MB are free on this node', 'no <!channel>\nleader'],
    s3: ['no <!channel>\nleader'],
  })
  expect(await during(3)).toEqual([
    'ops by s1: Wrong: on s2: 900 MB are free on this node | Wrong: on s2, s3: no &lt;!channel&gt; leader',
  ])
  remarks.s2 = ['12 MB are free on this node: hurry']
  await restart()
  expect(await during(3)).toEqual([])
  remarks.s1 = remarks.s2.splice(0)
  expect(await during(3)).toEqual([
    'ops by s1: Wrong: on s1: 12 MB are free on this node: hurry | Over: on s2: 900 MB are free on this node',
  ])
}, 120_000)

test('the teller falls silent: the others say so, repeat nothing, and do not take its troubles for over', async () => {
  const { remarks, during, network } = await clusterOf(3, ['ops'])
  Object.assign(remarks, { s1: ['this node is hot'], s3: ['this node is cold'] })
  expect(await during(2)).toHaveLength(1)
  network.cut('s1')
  barred.add('s1').add('s2')
  expect(await during(5)).toEqual([expect.stringMatching(/^ops by s3: Wrong: s1 has fallen silent[^|]*$/)])
  network.heal('s1')
  barred.clear()
  expect(await during(5)).toEqual([expect.stringMatching(/^ops by s1: Over: s1 has fallen silent[^|]*$/)])
}, 120_000)

test('a receiver that fails is told later, and the others are told of it', async () => {
  const { remarks, during, nodes } = await clusterOf(1, ['ops', 'chat'])
  barred.add('chat')
  const failure = `no node gets a message to chat; from s1: ${webhook.url.host} answers with status 302`
  expect(await messageOf(nodes.get('s1')!.test('chat'))).toBe(failure)
  remarks.s1 = ['hot']
  expect(await during(4)).toEqual(['ops by s1: Wrong: on s1: hot', `ops by s1: Wrong: ${failure}`])
  barred.clear()
  expect(await during(6)).toEqual(['chat by s1: Wrong: on s1: hot', `ops by s1: Over: ${failure}`])
}, 120_000)

test.each([
  [{}, 'either webhook or mail'],
  [{ webhook: 'file:///hush' }, 'begins with https://'],
  [{ webhook: 'https://chat.test', password: 'hush' }, 'password does not go with webhook'],
  [{ webhook: 'https://chat.test', token: 'hush\nhush' }, 'one word'],
  [{ webhook: 'https://chat.test', after: '1' }, 'from 5s'],
  [{ mail: 'ann@shop.test' }, 'smtp: expected HOST'],
  [{ mail: 'ann@shop.test', smtp: 'smtp://ann:hush@mail.test' }, 'given apart'],
  [{ mail: 'ann@shop.test', smtp: 'mail.test', from: 'a@shop.test\nBcc: b' }, 'from: expected an address'],
  [{ mail: 'ann@shop.test', smtp: 'mail.test', user: 'ann' }, 'go together'],
])('%j is refused', (settings, sentence) => {
  expect(() => parseReceiver('ops', settings)).toThrow(sentence)
  expect(() => parseReceiver('ops', settings)).not.toThrow('hush')
})
