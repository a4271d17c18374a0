import { type Step, skipped } from '../contracts.ts'
import { backUp } from '../repair/backups.ts'
import { ports } from '../world/services.ts'

/** The bucket loses a volume's data files. After a verification, the next backup must be complete. */
export const step: Step = {
  isDestructive: true,
  async run(world, { random }) {
    const { admin, outside } = world
    const { pvc } = random.pick(world.ledgers)
    const s3 = (path: string, ...more: string[]) =>
      outside.curl(
        '--aws-sigv4',
        'aws:amz:us-east-1:s3',
        '-u',
        'shop:hush-s3',
        `http://${outside.address}:${ports.s3}/backups${path}`,
        ...more,
      )
    const files = [...(await s3('')).stdout.matchAll(new RegExp(`<Key>([^<]*/${pvc}/[^/<]*/data/[^<]*)`, 'g'))]
    if (files.length === 0) return skipped
    for (const [, file] of random.sample(files, Math.ceil(files.length / 2))) await s3(`/${file}`, '-X', 'DELETE')
    world.log(`the bucket loses half of the data files of ${pvc}`)
    world.tasks.set(`repair the backup of ${pvc}`, [
      () => backUp(world),
      () => admin.run(`skein backup verify ${pvc}`).then(() => true),
      () => backUp(world),
    ])
  },
}
