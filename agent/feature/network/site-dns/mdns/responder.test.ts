import { expect, test } from 'bun:test'
import { decode, encode, type Packet } from 'dns-packet'
import { Responder } from './responder.ts'

const name = 'web.local'
const record = (data: string, ttl = 120) => ({ name, type: 'A', ttl, data })
const query: Packet = { type: 'query', id: 7, questions: [{ name: 'Web.Local', type: 'A' }] }
const statesOf = (responders: Responder[]) => responders.map((one) => one.outcomeOf(name).state)

function claiming(address: string, startMs = 0): Responder {
  const responder = new Responder()
  responder.set(new Map([[name, [address]]]), startMs)
  return responder
}

/** Runs a link for five seconds, on which senders hear their own packets too. Returns what was sent when. */
function run(responders: Responder[], startMs = 0): string[] {
  const sent: string[] = []
  for (let nowMs = startMs; nowMs < startMs + 5000; nowMs += 10) {
    for (const packet of responders.flatMap((one) => one.tick(nowMs))) {
      sent.push(`${nowMs} ${packet.type}`)
      for (const one of responders) one.receive(decode(encode(packet)), '10.0.0.9', nowMs)
    }
  }
  return sent
}

test('probes three times, announces twice, and says goodbye', () => {
  const responder = claiming('10.0.0.1')
  expect(responder.answerLegacy(query)).toBeUndefined()
  expect(run([responder])).toEqual(['0 query', '250 query', '500 query', '750 response', '1750 response'])
  expect(responder.dueMs).toBe(Number.POSITIVE_INFINITY)
  expect(responder.answerLegacy(query)).toMatchObject({ id: 7, answers: [record('10.0.0.1', 10)] })
  expect(responder.set(new Map(), 5000)).toMatchObject([{ answers: [record('10.0.0.1', 0)] }])
})

test('responds once a second at most, and not if the client knows the answer', () => {
  const responder = claiming('10.0.0.1')
  run([responder])
  const responses = (packet: Packet, nowMs: number) => {
    responder.receive(packet, '10.0.0.9', nowMs)
    return responder.tick(nowMs).length
  }
  expect(responses({ ...query, answers: [record('10.0.0.1')] }, 5000)).toBe(0)
  expect([5000, 5500, 6000].map((nowMs) => responses(query, nowMs))).toEqual([1, 0, 1])
})

test('the owner defends its name, and the other takes it after the goodbye', () => {
  const [owner, late] = [claiming('10.0.0.1'), claiming('10.0.0.2', 3000)]
  run([owner, late])
  expect(statesOf([owner, late])).toEqual(['published', 'conflict'])
  late.receive(owner.set(new Map(), 5000)[0]!, '10.0.0.1', 5000)
  run([late], 5000)
  expect(statesOf([late])).toEqual(['published'])
})

test('of simultaneous probes the higher address wins, and equal addresses do not conflict', () => {
  const responders = ['10.0.0.9', '10.0.0.10', '10.0.0.10'].map((address) => claiming(address))
  run(responders)
  expect(statesOf(responders)).toEqual(['conflict', 'published', 'published'])
})

test('when two networks are joined, one owner remains', () => {
  const responders = [claiming('10.0.0.1'), claiming('10.0.0.2')]
  for (const one of responders) {
    run([one])
    one.receive(query, '10.0.0.9', 5000)
  }
  run(responders, 5000)
  expect(statesOf(responders)).toEqual(['conflict', 'published'])
})

test('a name stays owned while its address changes', () => {
  const responder = claiming('10.0.0.1')
  run([responder])
  expect(responder.set(new Map([[name, []]]), 5000)).toEqual([])
  responder.set(new Map([[name, ['10.0.0.2']]]), 5200)
  expect(responder.answerLegacy(query)).toMatchObject({ answers: [record('10.0.0.2', 10)] })
  expect(run([responder], 5000)).toEqual(['5200 response', '6200 response'])
})
