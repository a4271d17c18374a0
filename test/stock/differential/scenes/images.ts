/** From the kubelet's pkg/kubelet/images. The proxy fails every pull, so no registry is contacted. */
import { Code } from '@connectrpc/connect'
import type { Container } from '../../../../api/schema/generated/types/core-v1.ts'
import type { Scenes } from '../play.ts'
import { idler, runs } from '../scripts.ts'
import type { Scene, Stage } from '../stage.ts'

const absentImage = ({ namespace }: Stage): string => `registry.invalid/${namespace}:1`

const cannotUse =
  (rest: Partial<Container>): Scene =>
  async (s) => {
    await s.create({ containers: [idler(rest)] })
    await s.observeWaiting()
    await s.observe(() => true)
  }

export const imageScenes: Scenes = {
  'an image name is invalid': cannotUse({ image: 'Not/An:Image:Name' }),
  'an image is absent under the policy Never': cannotUse({ image: 'skein.local/absent:1', imagePullPolicy: 'Never' }),
  'a pull fails, and the image name is corrected': async (s) => {
    s.break('PullImage', Infinity, Code.NotFound)
    await s.create({ containers: [idler({ image: absentImage(s) })] })
    await s.observeWaiting()
    await s.until(() => s.count('BackOff'))
    await s.patch({ spec: { containers: [{ name: 'main', image: idler().image }] } })
    await s.observe(runs(s))
  },
  'a pull Secret is missing': async (s) => {
    s.break('PullImage', Infinity, Code.Unauthenticated)
    await s.create({ imagePullSecrets: [{ name: 'absent' }], containers: [idler({ image: absentImage(s) })] })
    await s.until(() => s.count('FailedToRetrieveImagePullSecret'))
    await s.observeWaiting()
  },
  'the runtime fails to inspect an image': async (s) => {
    s.break('ImageStatus', Infinity)
    s.break('PullImage', Infinity)
    await s.create({ containers: [idler({ image: absentImage(s) })] })
    await s.observeWaiting()
  },
  'a pull hangs, and the pod is deleted': async (s) => {
    const fault = s.break('PullImage', 0)
    await s.create({ containers: [idler({ image: absentImage(s) })] })
    await s.observe(() => fault.count(), 'hanging')
    await s.observeDeletion()
  },
  'one of two images cannot be pulled': async (s) => {
    s.break('PullImage', Infinity, Code.NotFound)
    await s.create({ containers: [idler({ name: 'other', image: absentImage(s) }), idler()] })
    await s.observeWaiting('other')
    await s.until(() => s.status()?.ready)
    s.facts.phase = s.history.get('pod')!.at(-1)!.status!.phase!
  },
  'a running container gets an image that is absent': async (s) => {
    await s.create({
      restartPolicy: 'Never',
      containers: [idler({ imagePullPolicy: 'Never' }), idler({ name: 'other' })],
    })
    await s.until((pod) => runs(s)(pod) && s.said('other run 1'))
    await s.patch({ spec: { containers: [{ name: 'main', image: 'skein.local/absent:1' }] } })
    await s.observe(() => s.count('ErrImageNeverPull'))
  },
}
