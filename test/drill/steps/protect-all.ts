import { type Step, skipped } from '../contracts.ts'

/** A new namespace is protected without a label. The unprotected namespaces decline, because they are the drill's control. */
export const step: Step = {
  needs: 'binding',
  async run(world, { random, command }) {
    const { admin, tasks, bound } = world
    const name = `new-${random.below(1_000_000)}`
    const site = await admin.read('kubectl get namespace shop -o jsonpath={.metadata.labels.skein\\.local/site}')
    const decline = 'kubectl label namespaces --overwrite -l !skein.local/site skein.local/protect=false'
    if (!site.stdout || bound!.servers.length < 2 || !(await admin.succeeds(decline))) return skipped
    const protect = `skein protect --all --site ${site.stdout} --yes`
    await command(protect)
    // An interruption or a restore may have lost the setting. A lasting gap makes the command fail, and is not this step's subject.
    async function protectsNewNamespace(): Promise<boolean> {
      const create = `kubectl create namespace ${name} --dry-run=server -o json`
      if ((await admin.read(create)).stdout.includes('skein.local/bound-site') || bound!.servers.length < 2) return true
      if (await admin.succeeds(decline)) await admin.run(protect)
      return false
    }
    tasks.set('protect all namespaces', [protectsNewNamespace, () => admin.succeeds('skein protect --all --off --yes')])
  },
}
