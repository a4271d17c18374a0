import type { Step } from '../contracts.ts'

/** The SiteStack gets a new version. Its site may be deselected meanwhile, which must keep the data. */
export const step: Step = {
  stopsApplications: true,
  needs: 'binding',
  async run({ admin, tasks, bound }, { random, command, hold }) {
    const [{ name }, version] = [bound!.site, `v${random.below(1_000_000)}`]
    const patch = `kubectl patch sitestack stack --type=merge -p {"spec":{"values":{"VERSION":"${version}"}}}`
    await command(patch)
    if (random.chance(0.5)) await admin.run(`kubectl label site ${name} kind-`).then(hold)
    tasks.set('roll out the stack', [
      async () => {
        // A restore may undo either change.
        const { ok } = await admin.read(`kubectl label site ${name} kind=shop --overwrite`)
        await admin.read(patch)
        const { stdout } = await admin.read(`kubectl -n stack-${name} get pods -o jsonpath={..annotations.version}`)
        return ok && stdout.includes(version)
      },
    ])
  },
}
