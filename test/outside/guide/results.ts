/** Checks that the tests of both guides share. */
import { expect } from 'bun:test'
import type { ClusterHealth } from '../../../agent/feature/operations/cluster-health/shared/health.ts'
import { checksumOf } from '../../lab/sites/upgrade-scene.ts'
import { until } from '../../lab/until.ts'
import { servers } from './page.ts'
import type { World } from './world.ts'

export const patienceMs = 420_000

export const risksOf = ({ risks }: ClusterHealth): string[] =>
  risks!.flatMap(({ code, accepted }) => (accepted ? [] : code))

/** Repeats a script on the laptop until it succeeds and prints what is wanted. */
export async function untilPrints(world: World, script: string, wanted: RegExp): Promise<void> {
  let printed = ''
  const isPrinted = async (): Promise<boolean> => {
    const { exitCode, stdout, stderr } = await world.run('laptop', script)
    printed = stdout + stderr
    if (exitCode === 0 && wanted.test(stdout)) return true
    // The hosts need the CPU.
    return Bun.sleep(2000).then(() => false)
  }
  await until(`${script} prints ${wanted}`, isPrinted, patienceMs).finally(() => console.log(printed))
}

export async function untilHealth(
  world: World,
  what: string,
  holds: (health: ClusterHealth) => boolean,
): Promise<void> {
  const isSo = async (): Promise<boolean> => {
    const { stdout } = await world.run('laptop', 'skein health --output json')
    return (stdout.startsWith('{') && holds(JSON.parse(stdout))) || Bun.sleep(2000).then(() => false)
  }
  // The command's exit code is not 0 during an incident.
  await until(what, isSo, patienceMs).finally(async () =>
    console.log((await world.run('laptop', 'skein health')).stdout),
  )
}

export const untilRisks = (world: World, ...codes: string[]): Promise<void> =>
  untilHealth(
    world,
    `the risks are [${codes}]`,
    (health) => health.unknown.length === 0 && Bun.deepEquals(risksOf(health).sort(), codes),
  )

export async function expectExecutable(world: World, path: string): Promise<void> {
  const checksum = await checksumOf(path)
  for (const server of servers) {
    const running = '/proc/$(systemctl show --value -p MainPID skein)/exe'
    // An upgrade keeps the token that `skein pack` has appended.
    const sum = `head -c ${Bun.file(path).size} $file | sha256sum | cut -d' ' -f1`
    const sums = await world.output(server, `for file in /usr/local/bin/skein ${running}; do ${sum}; done`)
    expect([server, sums]).toEqual([server, `${checksum}\n${checksum}\n`])
  }
}
