import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { helmChart } from '../../fixtures/helm-chart.ts'
import { type Step, skipped } from '../contracts.ts'
import { begin } from '../repair/tasks.ts'

/** A HelmChart of the manifests directory and its ConfigMap are edited by hand. The file's next version must undo both. */
export const step: Step = {
  needs: 'namespace-hosts',
  async run(world, { random }) {
    const machine = random.pick(world.peers)
    if (!machine) return skipped
    const { admin, round, tasks } = world
    const name = `declared-${random.below(1_000_000)}`
    const file = join(machine.server.configDirectory, 'manifests', `${name}.json`)
    const declare = async (text: string) => {
      mkdirSync(dirname(file), { recursive: true, mode: 0o700 })
      writeFileSync(file, JSON.stringify(helmChart('default', name, { values: { text } })), { mode: 0o600 })
      return true
    }
    const shows = async (text: string) =>
      (await admin.read(`kubectl get configmap ${name} -o jsonpath={.data.values}`)).stdout.includes(text)
    const edit = (kind: string, patch: object) =>
      admin.succeeds(`kubectl patch ${kind} ${name} --type=merge -p ${JSON.stringify(patch)}`)
    // A node holds its files after a restore, or when it has lost its state.
    const isDisturbed = () => machine.isGone || round.lostDisks.has(machine.name) || round.isRestored
    const actions = [
      () => declare('first'),
      () => shows('first'),
      () => edit('helmchart', { spec: { values: { text: 'edited' } } }),
      () => shows('edited'),
      () => edit('configmap', { data: { values: 'edited' } }),
      () => declare('second'),
      () => shows('second'),
    ]
    tasks.set(`return ${name} to its declared state`, [
      ...actions.map((action) => async () => isDisturbed() || action()),
      () => {
        rmSync(file, { force: true })
        return admin.succeeds(`kubectl delete helmchart ${name} --ignore-not-found --wait=false`)
      },
    ])
    await begin(world)
  },
}
