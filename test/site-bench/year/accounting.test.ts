import { expect, test } from 'bun:test'
import { type ClientRecord, historiesOf } from '../../lab/connections/records.ts'
import {
  type ClientKind,
  costOf,
  expectedCost,
  nextVictim,
  noticeSeconds,
  type Play,
  type Role,
  secondsAfterRepair,
  yearCost,
} from './accounting.ts'

const sender: ClientKind = { id: 'client', protocol: 'websocket', habit: 'sends', address: 'ingress' }
const listener: ClientKind = { ...sender, habit: 'listens' }
const database: ClientKind = { id: 'client', protocol: 'postgres', habit: 'sends', address: 'database-address' }

/** Parses records such as `12 down` or `13 open b@n2`, with times in seconds. */
function recordsOf(script: string, place = 'outside'): ClientRecord[] {
  return script.split(', ').map((line) => {
    const [seconds, event, peer] = line.split(' ') as [string, ClientRecord['event'], string?]
    return { place, group: 'client', number: 0, event, atMs: 1000 * Number(seconds), peer, forMs: 250 }
  })
}

/** Observes one client from second 10 to second 100. It is connected to `a@n1` before that. */
function playOf(script: string, facts: Partial<Play> = {}): Play {
  const clients = historiesOf(recordsOf(`0 start, 1 open a@n1, 1 up, ${script}`))
  return { fromMs: 10_000, toMs: 100_000, roles: [], clients, ...facts }
}

const powerCut = { fault: { repairedMs: 60_000, lastsMs: 1_800_000 } }
const pulledCable = { fault: { repairedMs: 60_000, lastsMs: 300_000 } }

test.each<[string, ClientKind, string, Partial<Play>, number]>([
  ['outages within the observation add up', sender, '12 down, 15 up, 20 down, 24 up', {}, 7],
  ['a failed attempt stands for one period', sender, '12 failed, 13 failed', {}, 0.5],
  ['a pod that starts late was down from the beginning', sender, '30 start, 32 up', {}, 22],
  ['an outage that ends during a fault counts as observed', sender, '10 down, 50 up', powerCut, 40],
  ['an outage that the repair ends lasts as long as the real fault', listener, '10 down, 62 up', powerCut, 1802],
  ['a sender gives up at the retransmission limit', sender, '10 down, 62 up', powerCut, 925],
  ['a hang during a fault counts until the end of the observation', sender, '10 down', pulledCable, 340],
  ['a short delay around the repair is not extended', sender, '59 down, 62 up', powerCut, 3],
  ['a hang that begins after the repair counts as the retransmission limit', listener, '70 down', pulledCable, 925],
  ['a hang without a fault counts as the retransmission limit', sender, '12 down', {}, 925],
])('%s', (_, kind, script, facts, seconds) => {
  expect(costOf(playOf(script, facts), kind).outageSeconds).toBe(seconds)
})

test('a client that is down at the end counts as hanging, unless its own server went away', () => {
  const records = [...recordsOf('0 start, 1 up, 12 down', 'n1'), ...recordsOf('0 start, 1 up', 'n2')]
  const play = playOf('2 failed', { clients: historiesOf(records) })
  expect(costOf(play, sender).hanging).toBe(0.5)
  expect(costOf({ ...play, absentNode: 'n1' }, sender).hanging).toBe(0)
})

test.each<[string, Play['lost'], number]>([
  ['nothing went away', undefined, 2],
  ['its pod went away', { atMs: 11_000, peers: ['a@n1'], addresses: [] }, 1],
  ["its address's holder went away", { atMs: 11_000, peers: [], addresses: ['ingress'] }, 1],
  ['another pod and another address went away', { atMs: 11_000, peers: ['b@n2'], addresses: ['chat-address'] }, 2],
])('needless disconnections of two when %s', (_, lost, count) => {
  const play = playOf('12 end, 13 open a@n1, 70 end, 71 open b@n2', { lost })
  expect(costOf(play, sender).needlessDisconnections).toBe(count)
})

test('each role is hit with a probability of a third, however often it was played', () => {
  const lasting = (seconds: number, ...roles: Role[]): Play => playOf(`10 down, ${10 + seconds} up`, { roles })
  const plays = [lasting(36, 'database', 'ingress'), lasting(9, 'database-address'), lasting(0)]
  expect(expectedCost(plays, sender).outageSeconds).toBeCloseTo(36 / 3 + (4.5 * 2) / 3)
  expect(expectedCost(plays, database).outageSeconds).toBeCloseTo(36 / 3 + (9 * 2) / 9)
  const events = [
    { name: 'power', perYear: 2, plays },
    { name: 'reboots', perYear: 12, isSequence: true, plays },
  ]
  expect(yearCost(events, sender).outageSeconds).toBeCloseTo(2 * 15 + 12 * 45)
})

test('victims are chosen until each role has been hit and spared', () => {
  const roles = new Map<string, Role[]>([
    ['n1', []],
    ['n2', ['database']],
    ['n3', ['ingress', 'chat-address']],
  ])
  const wanted: Role[] = ['database', 'ingress', 'chat-address']
  expect(nextVictim(roles, [], wanted)).toBe('n3')
  expect(nextVictim(roles, [roles.get('n3')!], wanted)).toBe('n2')
  expect(nextVictim(roles, [roles.get('n3')!, roles.get('n2')!], wanted)).toBeUndefined()
})

test('a client notices an eviction when its connection ends before the repair', () => {
  const facts = { ...powerCut, givenUpMs: { 'a@n1': 25_000 } }
  expect(noticeSeconds(playOf('26.5 end', facts), sender)).toEqual([1.5])
  expect(noticeSeconds(playOf('65 end', facts), sender)).toEqual([Infinity])
  expect(noticeSeconds(playOf('10 down', facts), sender)).toEqual([Infinity])
  expect(noticeSeconds(playOf('10 down', { ...facts, roles: ['ingress'] }), sender)).toEqual([])
})

test('only outages that begin after the repair are charged to it', () => {
  expect(secondsAfterRepair(playOf('10 down, 61 up, 62 down, 73 up', pulledCable), sender)).toBe(11)
})
