import { expect, test } from 'bun:test'
import { until } from '../../../test/lab/until.ts'
import { Namespace } from '../../network/test/namespace.ts'
import { testPayload } from '../../network/test/test-payload.ts'
import { checkFirewall } from './firewall.ts'

test('an owned table that refuses pods fails the check, until the listed rules are added', async () => {
  const payload = await testPayload()
  const namespace = new Namespace('check')
  const leave = namespace.stay()
  const owner = Bun.spawn(['nft', '--interactive'], { stdin: 'pipe', stdout: 'ignore' })
  const apply = async (lines: string[], awaited: string) => {
    owner.stdin.write(`${lines.join('; ')}\n`)
    await owner.stdin.flush()
    await until('the rules are there', () => namespace.sh('nft list ruleset').includes(awaited))
  }
  try {
    const chain = 'add chain inet owned f { type filter hook forward priority 0; }'
    await apply(['add table inet owned { flags owner; }', chain, 'add rule inet owned f reject'], 'reject')
    const [finding] = await checkFirewall(payload, '10.42.0.0/16')
    expect(finding!.state).toBe('fail')
    const rules = finding!.cost.split(': ')[1]!.split('; ')
    expect(rules).toEqual(['ip saddr 10.42.0.0/16 accept', 'ip daddr 10.42.0.0/16 accept'])
    await apply(
      rules.map((rule) => `insert rule inet owned f ${rule}`),
      rules[1]!,
    )
    expect(await checkFirewall(payload, '10.42.0.0/16')).toMatchObject([{ state: 'ok' }])
  } finally {
    owner.kill()
    await owner.exited
    leave()
    namespace.remove()
  }
}, 120_000)
