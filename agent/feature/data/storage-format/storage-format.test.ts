import { expect, test } from 'bun:test'
import { UnknownPurposeError } from '../../../../mesh/tunnel/refusal.ts'
import type { Peers } from '../../../framework/peer-rpc.ts'
import { type OwnStorage, queryNodes } from './peer-rpc.ts'

test('every member is listed, also one that reports no disk usage', async () => {
  const peers = {
    links: { self: 'self', status: () => ['starting', 'slow'].map((peer) => ({ peer, state: 'connected' })) },
    tunnels: {
      open: (peer: string) => Promise.reject(peer === 'starting' ? new UnknownPurposeError() : new Error('late')),
    },
    members: () => ['self', 'starting', 'slow', 'off'].map((name) => ({ name, key: name })),
  } as unknown as Peers
  const own: OwnStorage = { state: 'ready', logBytes: 1, viewBytes: 2, uptimeSeconds: 3 }
  expect(await queryNodes(peers, async () => own)).toEqual([
    { node: 'self', ...own },
    { node: 'starting', state: 'not-ready' },
    { node: 'slow', state: 'unreachable' },
    { node: 'off', state: 'unreachable' },
  ])
})
