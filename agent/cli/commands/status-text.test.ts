import { expect, test } from 'bun:test'
import { diskFailing } from '../../feature/data/disk-health/warnings.ts'
import type { NodeStatus } from '../../framework/status.ts'
import { componentFailed } from '../../framework/warnings.ts'
import { podToPod } from '../../network/probe/warnings.ts'
import { statusText, unacknowledgedFailures } from './status-text.ts'

const status: NodeStatus = {
  node: 'server-2',
  cluster: 'home',
  pid: 7,
  version: '0.1.0',
  startedAt: '2026-11-21T00:00:00Z',
  ready: true,
  parts: [
    { name: 'mesh', state: 'ready', message: '' },
    { name: 'network', state: 'failed', message: 'no nftables: apt install nftables' },
  ],
}

test('each part with what is wrong with it', () => {
  expect(statusText(status)).toBe(
    [
      'node server-2 of cluster home is ready (skein 0.1.0, pid 7)',
      '  mesh     ready',
      '  network  failed  no nftables: apt install nftables',
    ].join('\n'),
  )
})

test('quorum, links and remarks', () => {
  const text = statusText({
    ...status,
    parts: [],
    quorum: {
      role: 'follower',
      term: 3,
      leader: 'server-1',
      voters: ['server-1', 'server-2'],
      learners: ['server-3'],
      heldBack: [],
    },
    links: [
      {
        node: 'server-1',
        peer: 'a',
        state: 'connected',
        way: 'udp',
        via: '51.10.0.1:6444',
        rttMs: 4.25,
        sentBytes: 900,
        receivedBytes: 2_500_000,
        lostPackets: 1,
        sinceMs: 1000,
        wayChanges: 2,
      },
      {
        node: 'server-3',
        peer: 'b',
        state: 'connecting',
        sentBytes: 0,
        receivedBytes: 0,
        wayChanges: 0,
        lastError: 'nobody answers',
      },
    ],
  })
  expect(text.split('\n').slice(1)).toEqual([
    '  quorum         follower    led by server-1 in term 3; voters server-1, server-2; learners server-3',
    '  link server-1  connected   udp 51.10.0.1:6444, 4.3 ms, since 1970-01-01T00:00:01.000Z',
    '  link server-3  connecting  nobody answers',
  ])
})

test('pulls and how far they are', () => {
  const pulls = [
    { image: 'a/b:1', sinceMs: 0, progress: { receivedBytes: 1_500_000, totalBytes: 20_000_000 } },
    { image: 'c:2', sinceMs: 1000 },
  ]
  expect(
    statusText({ ...status, parts: [], pulls })
      .split('\n')
      .slice(1),
  ).toEqual([
    '  image a/b:1  pulling  1.5 MB of 20.0 MB, since 1970-01-01T00:00:00.000Z',
    '  image c:2    pulling  since 1970-01-01T00:00:01.000Z',
  ])
})

test('a node that has not joined yet says so', () => {
  expect(statusText({ ...status, node: '', ready: false, parts: [] })).toBe(
    'this node is not in a cluster yet, and is not ready (skein 0.1.0, pid 7)',
  )
})

test('a warning ends with its code, and an acknowledged one is listed but does not make the node unhealthy', () => {
  const acknowledgement = { time: '2027-01-01T00:00:00Z', reporters: [] }
  const withCheck = (acknowledged: boolean): NodeStatus => ({
    ...status,
    parts: [],
    failures: [{ check: 'pod-to-pod', message: '', remedy: '' }],
    warnings: [
      { ...componentFailed('network', 'no nftables'), acknowledged: false },
      { ...podToPod('10.42.0.0/16'), line: 'no path', acknowledged },
      { ...diskFailing('sda', []), line: 'bad disk', acknowledged: false },
    ],
    acknowledgements: [
      { ...acknowledgement, code: 'pod-to-pod', subject: '', node: 'server-2' },
      { ...acknowledgement, code: 'disk-failing', subject: 'sda', node: 'server-3' },
    ],
  })
  expect(statusText(withCheck(true)).split('\n')).toEqual([
    'node server-2 of cluster home is ready; its failing health checks are acknowledged (skein 0.1.0, pid 7)',
    "! this node's network has failed: no nftables [component-failed network]",
    '! bad disk [disk-failing sda]',
    '- acknowledged: no path [pod-to-pod]',
    '- acknowledged: [disk-failing sda on server-3]',
  ])
  const ofOlderAgent = { ...withCheck(true), warnings: undefined }
  expect([withCheck(true), withCheck(false), ofOlderAgent].map(unacknowledgedFailures)).toEqual([0, 1, 1])
})

test('idle links to reachable nodes share one row', () => {
  const idle = { peer: '', state: 'connected', isIdle: true, sentBytes: 0, receivedBytes: 0, wayChanges: 0 } as const
  const links = Array.from({ length: 7 }, (_, index) => ({ ...idle, node: `n${index}` }))
  const text = statusText({ ...status, parts: [], links: [...links, { ...idle, node: 'off', state: 'connecting' }] })
  expect(text.split('\n').slice(1)).toEqual([
    '  link off     down  the node is absent',
    '  other links  idle  opened on demand: n0, n1, n2, n3, n4 and 2 more',
  ])
})
