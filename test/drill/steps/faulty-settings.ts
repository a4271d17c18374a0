import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { registriesFile } from '../../outside/registry.ts'
import { type Step, skipped } from '../contracts.ts'
import { begin } from '../repair/tasks.ts'
import { newImage } from '../world/services.ts'

const codes = ['registries-not-applied', 'option-ignored']

/** An agent restarts with a mistake in registries.yaml and a harmless k3s key in config.yaml. It must still pull images. */
export const step: Step = {
  needs: 'namespace-hosts',
  async run(world, { random }) {
    const { admin, outside, round, tasks } = world
    return world.withMachine(random, world.present, async (machine) => {
      if (!(await machine.status())?.ready) return skipped
      const { name, server } = machine
      const registries = join(server.configDirectory, 'registries.yaml')
      const config = join(server.configDirectory, 'config.yaml')
      const valid = registriesFile(outside)
      const pod = `pull-${random.below(1_000_000)}`
      const overrides = JSON.stringify({ spec: { nodeName: name, tolerations: [{ operator: 'Exists' }] } })
      writeFileSync(registries, random.pick([valid.replace('endpoint', 'endpoints'), valid.slice(0, -1)]))
      writeFileSync(config, 'etcd-snapshot-retention: 10\n')
      world.log(`the agent of ${name} restarts with faulty settings`)
      await server.end('SIGKILL')
      // The last valid settings are lost with the disk or the cluster state.
      const isDisturbed = () => machine.isGone || round.lostDisks.has(name) || round.isRestored
      const warnings = async () => (await machine.status())?.warnings?.filter(({ code }) => codes.includes(code))
      const pull = async () => {
        await admin.read(`kubectl run ${pod} --image ${newImage(pod)} --restart=Never --overrides=${overrides} -- true`)
        return (await admin.read(`kubectl get pod ${pod} -o jsonpath={.status.phase}`)).stdout === 'Succeeded'
      }
      tasks.set(`pull an image on ${name} and correct its settings`, [
        async () => isDisturbed() || (await warnings())?.length === codes.length,
        async () => isDisturbed() || pull(),
        async () => {
          if (machine.isBusy) return false
          writeFileSync(registries, valid)
          rmSync(config, { force: true })
          if (machine.isOn) await server.end('SIGTERM')
          return true
        },
        () => admin.succeeds(`kubectl delete pod ${pod} --ignore-not-found --wait=false`),
      ])
      await begin(world)
    })
  },
}
