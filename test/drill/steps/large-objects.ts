import { type Step, skipped } from '../contracts.ts'

/** Together, more than a node keeps uncompressed. */
const [count, objectBytes] = [8, 900_000]

/** Large ConfigMaps make the nodes compress all older objects in memory. Every full peer must then serve them unchanged. */
export const step: Step = {
  async run(world, { random, hold }) {
    const { admin, outside, round, tasks } = world
    const prefix = `large-${random.below(1_000_000)}`
    const created = new Map<string, string>()
    const names = Array.from({ length: count }, (_, index) => `${prefix}-${index}`)
    for (const name of names) {
      const text = ''.padEnd(objectBytes, `${name} ${random.below(1_000_000)},`)
      outside.write(name, text)
      if (!(await admin.succeeds(`kubectl create configmap ${name} --from-file=text=${outside.path(name)}`))) break
      created.set(name, text)
    }
    await hold()
    const isServedByAll = async (name: string, text: string) => {
      for (const peer of world.peers) {
        const { stdout } = await admin.read(`kubectl get configmap ${name} -o jsonpath={.data.text}`, peer)
        if (stdout !== text) return false
      }
      return true
    }
    const mayBeLost = () => round.isRestored || round.isRolledBack
    tasks.set(`read ${prefix} on every full peer, and delete it`, [
      ...[...created].slice(0, 2).map(
        ([name, text]) =>
          async () =>
            mayBeLost() || isServedByAll(name, text),
      ),
      () => admin.succeeds(`kubectl delete configmap ${names.join(' ')} --ignore-not-found --wait=false`),
    ])
    return created.size === 0 ? skipped : undefined
  },
}
