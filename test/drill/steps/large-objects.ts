import { type Step, skipped } from '../contracts.ts'

/** Together, more than a node keeps uncompressed. */
const [count, objectBytes] = [8, 900_000]
/** The newer ones stay uncompressed, so only this many of the oldest are read back. */
const compressedCount = 2

/** Large ConfigMaps make the nodes compress all older objects in memory. Every full peer must serve the oldest unchanged. */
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
    const isIntact = async (name: string, text: string) => {
      if (round.isRestored || round.isRolledBack) return true
      for (const peer of world.peers) {
        const { stdout } = await admin.read(`kubectl get configmap ${name} -o jsonpath={.data.text}`, peer)
        if (stdout !== text) return false
      }
      return true
    }
    const oldest = [...created].slice(0, compressedCount)
    tasks.set(`read ${prefix} on every full peer, and delete it`, [
      ...oldest.map((object) => () => isIntact(...object)),
      () => admin.succeeds(`kubectl delete configmap ${names.join(' ')} --ignore-not-found --wait=false`),
    ])
    return created.size === 0 ? skipped : undefined
  },
}
