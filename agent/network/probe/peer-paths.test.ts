import { expect, test } from 'bun:test'
import type { Outcome } from './check-state.ts'
import { PeerPaths, type ProbedPeer } from './peer-paths.ts'

const far: ProbedPeer = {
  name: 'n2',
  target: '10.42.1.0',
  linkedSinceMs: 1,
  way: 'tunnel',
  isNear: false,
  roundTripMs: 30,
}

function pathTo(peer: ProbedPeer) {
  const paths = new PeerPaths()
  paths.set([peer])
  let nowMs = 0
  /** How many attempts are made in this time. */
  const during = (seconds: number, outcome: Outcome = 'passed', isUsed = false) => {
    let attempts = 0
    for (const endMs = nowMs + seconds * 1000; nowMs < endMs; nowMs += 2500)
      for (const { done } of paths.begin(nowMs, () => isUsed)) {
        attempts++
        done(outcome, nowMs)
      }
    return attempts
  }
  return { paths, during, state: () => paths.states().get(peer.name) }
}

test('a path between sites is tested when it is set up, changes or is used, and not while it is idle', () => {
  const { paths, during } = pathTo(far)
  expect(during(86_400)).toBe(1)
  paths.set([{ ...far, way: 'link' }])
  expect(during(3600)).toBe(1)
  paths.changed()
  expect(during(3600)).toBe(1)
  expect(during(60, 'passed', true)).toBe(4)
  expect(during(3600)).toBe(0)
})

test('a path on the local network is tested all the time', () => {
  expect(pathTo({ ...far, isNear: true }).during(60)).toBe(4)
})

test('a failure is reported once it has lasted, is tested less often in time, and ends with one success', () => {
  const { during, state } = pathTo(far)
  during(10, 'failed')
  expect(state()).toBe('untested')
  during(5, 'failed')
  expect(state()).toBe('failing')
  during(120, 'failed')
  expect(during(3600, 'failed')).toBe(90)
  during(45)
  expect(state()).toBe('ok')
})

test('attempts on an overloaded machine say nothing, and neither do those before a link was lost', () => {
  const { paths, during, state } = pathTo({ ...far, isNear: true })
  during(600, 'unclear')
  expect(state()).toBe('untested')
  during(60, 'failed')
  paths.set([{ ...far, linkedSinceMs: 2 }])
  expect(state()).toBe('untested')
  paths.set([])
  expect(during(60)).toBe(0)
})

test('a firewall that changes all day, as with fail2ban, does not keep an idle path busy', () => {
  const { paths, during, state } = pathTo(far)
  const changeOften = (minutes: number) => {
    let attempts = 0
    for (let turn = 0; turn < minutes * 3; turn++) {
      paths.changed()
      attempts += during(20)
    }
    return attempts
  }
  expect(changeOften(1)).toBe(3)
  changeOften(59)
  expect(changeOften(60)).toBe(6)
  expect(during(60, 'passed', true)).toBe(4)
  // The last change is tested late, but it is tested.
  paths.changed()
  during(660, 'failed')
  expect(state()).toBe('failing')
})
