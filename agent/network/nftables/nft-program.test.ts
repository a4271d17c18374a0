import { afterAll, afterEach, beforeAll, beforeEach, expect, test } from 'bun:test'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLogger } from '../../../mesh/logger/logger.ts'
import { failureOf } from '../../../test/lab/failure.ts'
import { linesOf } from '../../../test/lab/warning-lines.ts'
import type { Payload } from '../../payload/payload.ts'
import type { NodeFacts } from '../address/frontend.ts'
import { nftablesChains } from '../host-firewall/chain-discovery.ts'
import { HostFirewall } from '../host-firewall/host-firewall.ts'
import { PolicyTable } from '../policy/policy-table.ts'
import { tableScript as policyTableScript } from '../policy/script.ts'
import { tableScript } from '../services/script.ts'
import { ServiceTable } from '../services/table.ts'
import { Namespace } from '../test/namespace.ts'
import { testPayload } from '../test/test-payload.ts'
import { NftProgram, packedNft } from './nft-program.ts'

const directory = mkdtempSync(join(tmpdir(), 'skein-nft-'))
const crashing = { program: join(directory, 'crashing'), libraries: directory }
let payload: Payload
let namespace: Namespace
let leave: () => void

beforeAll(async () => {
  payload = await testPayload()
  writeFileSync(crashing.program, '#!/bin/sh\nulimit -c 0\nkill -SEGV $$\n', { mode: 0o755 })
}, 120_000)
afterAll(() => rmSync(directory, { recursive: true }))
beforeEach(() => {
  namespace = new Namespace('nft')
  leave = namespace.stay()
})
afterEach(() => {
  leave()
  namespace.remove()
})

/** Without the host's nft to fall back on. */
const packedAlone = () => new NftProgram(packedNft(payload), directory)

const facts: NodeFacts = {
  nodeName: 'one',
  family: 'IPv4',
  podCidr: '10.42.1.0/24',
  clusterCidrs: ['10.42.0.0/16'],
  serviceCidr: '10.43.0.0/16',
  ownServiceAddresses: [],
}

async function loadOwnTables(nft: NftProgram): Promise<void> {
  await nft.run(tableScript(new ServiceTable().contents(), facts, 'test'))
  await nft.run(policyTableScript(new PolicyTable().contents(), ['10.43.0.1', '10.43.0.10'], 'test'))
}

test.each<[string, () => NftProgram]>([
  ["the payload's nft", packedAlone],
  ["the host's nft", () => new NftProgram(undefined)],
  ["the host's nft after the payload's crashed", () => new NftProgram(crashing)],
  ["the host's nft if the payload's is gone", () => new NftProgram({ program: '/nowhere/nft', libraries: '/nowhere' })],
])('%s runs a transaction, all or nothing, and says what is wrong', async (_, open) => {
  const nft = open()
  await nft.run('add table ip skein-x\nadd chain ip skein-x c')
  expect(await nft.list('list chains')).toContain('"name": "c"')
  const failure = await failureOf(nft.run('delete table ip skein-x\nadd rule ip skein-y c accept'))
  expect(String(failure)).toContain('No such file or directory')
  expect(namespace.sh('nft list ruleset')).toContain('chain c')
})

test('sets and verdict maps that a recent nft wrote, as for fail2ban on Debian 13, disturb nothing', async () => {
  const nft = packedAlone()
  await nft.run(`table inet f2b {
    set banned { type ipv4_addr; elements = { 192.0.2.1 }; }
    chain forward { type filter hook forward priority 0; policy drop;
      ct state vmap { established : accept, invalid : drop }
      ip saddr @banned reject
    }
  }`)
  await loadOwnTables(nft)
  const found = await nftablesChains((command) => nft.list(command), '')
  expect(found).toMatchObject({ chains: [{ name: 'inet f2b forward', chain: { refusesRest: true } }], unread: [] })
})

test("the host's older nft can still read the ruleset with Skein's tables in it", async () => {
  await loadOwnTables(packedAlone())
  const ruleset = namespace.sh('nft list ruleset')
  expect(ruleset).toContain('map address-services')
  // Also where the host's nft is new enough to read anything: no set by `type`, and no anonymous map.
  expect(ruleset).not.toMatch(/^\s+type (?!filter|nat)|map \{/m)
})

test("a crash while the host's firewall is read becomes a warning", async () => {
  const nftables = new NftProgram(crashing, directory)
  const forward = [{ source: '10.42.0.0/16' }]
  const firewall = new HostFirewall({ nftables, instance: 'test', forward, input: [], log: silentLogger })
  await firewall.start()
  await firewall.stop()
  expect(linesOf(firewall.warnings)).toEqual([expect.stringMatching(/firewall of this node cannot be read.*SIGSEGV/)])
})
