import { type Step, skipped } from '../contracts.ts'

/** About 3 MB, which is more than the buffers on the way hold. */
const lines = 500_000
const expected = Bun.SHA256.hash(`${Array.from({ length: lines }, (_, index) => index + 1).join('\n')}\n`, 'hex')
/** 200 kB a second. */
const readSlowly = 'for _ in $(seq 34); do dd bs=100k count=1 iflag=fullblock status=none; sleep 0.5; done'

/** A slow client reads a command's output. A fault may interrupt it, but a success must have every byte. */
export const step: Step = {
  async run({ admin, outside, peers, round, tasks, log }, { random }) {
    const usesWebSocket = random.chance(0.7)
    const read = async (machine = admin.machine): Promise<boolean> => {
      if (!machine) return false
      const kubectl = `kubectl --kubeconfig ${outside.path('kubeconfig')} --cache-dir ${outside.path('cache')}`
      const script = `${kubectl} -n shop exec local-0 -- seq ${lines} | { ${readSlowly}; cat; } | sha256sum`
      const { exitCode, stdout, stderr } = await machine.server.host.run(['bash', '-o', 'pipefail', '-c', script], {
        env: { KUBECTL_REMOTE_COMMAND_WEBSOCKETS: `${usesWebSocket}` },
      })
      log(`a slow reader on ${machine.name} ${exitCode === 0 ? 'has finished' : `has failed: ${stderr.trim()}`}`)
      if (exitCode === 0 && !stdout.startsWith(expected))
        round.wrongOutcomes.push(`kubectl exec on ${machine.name} succeeded with incomplete or wrong output`)
      return exitCode === 0
    }
    const machine = random.pick(peers.filter(({ isOn }) => isOn))
    if (!machine) return skipped
    if (!(await read(machine))) tasks.set('read the output of a command slowly', [read])
  },
}
