/**
 * What learners cost the leader: its core alone, with disks and a network that take no time, and learners that take their
 * entries from other peers.
 *
 *     scripts/bench learners
 */
import type { Message } from './message.ts'
import { Raft } from './raft.ts'

const voters = ['1', '2', '3']
const writes = 20_000
const ticksASecond = 10

function cluster(count: number) {
  const learners = Array.from({ length: count }, (_, n) => `learner-${n}`)
  const base = { index: 0, term: 0, configuration: { voters, outgoing: [], learners } }
  const rafts = new Map([...voters, ...learners].map((id) => [id, new Raft({ id, base, random: () => 0 })]))
  const leader = rafts.get('1')!
  const load = { ms: 0, messages: 0 }
  const waiting: Message[] = []
  const act = (raft: Raft, action: () => void) => {
    const [beginMs, before] = [performance.now(), waiting.length]
    action()
    for (let effects = raft.takeEffects(); effects !== undefined; effects = raft.takeEffects()) {
      if (effects.persist !== undefined) raft.persisted(effects.sequence)
      waiting.push(...effects.sendNow, ...effects.send)
      if (effects.apply.length > 0) raft.applied(effects.apply.at(-1)!.index)
    }
    if (raft !== leader) return
    load.ms += performance.now() - beginMs
    load.messages += waiting.length - before
  }
  const settle = (raft: Raft, action: () => void) => {
    act(raft, action)
    while (waiting.length > 0) {
      for (const [id, messages] of Map.groupBy(waiting.splice(0), ({ to }) => to)) {
        const next = rafts.get(id)!
        act(next, () => {
          for (const message of messages) next.step(message)
        })
      }
    }
  }
  settle(leader, () => leader.parts.election.campaign(true))
  for (const learner of learners.map((id) => rafts.get(id)!)) settle(learner, () => learner.beginFeed())
  /** What the leader has to do, on average, for each of these. */
  return (times: number, action: (leader: Raft) => void) => {
    Object.assign(load, { ms: 0, messages: 0 })
    for (let done = 0; done < times; done++) settle(leader, () => action(leader))
    return { us: (load.ms * 1000) / times, messages: load.messages / times }
  }
}

const data = new Uint8Array(256)
const figures: string[] = []
cluster(0)(writes, (leader) => leader.propose(data))
for (const count of [0, 50, 200, 1000]) {
  const loadOf = cluster(count)
  const write = loadOf(writes, (leader) => leader.propose(data))
  const tick = loadOf(60 * ticksASecond, (leader) => leader.tick())
  const second = `${(tick.messages * ticksASecond).toFixed(0)} messages, ${(tick.us * ticksASecond).toFixed(0)} us`
  console.log(
    `${count} learners: a write ${write.messages} messages, ${write.us.toFixed(1)} us; a second at rest ${second}`,
  )
  figures.push(`${count} ${write.us.toFixed(1)} us`)
}
console.log(`learners: a write with ${figures.join(', ')}`)
