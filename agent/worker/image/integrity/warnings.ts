import { defineWarning } from '../../../framework/warning.ts'

export const imageDamaged = defineWarning(
  {
    code: 'image-damaged',
    severity: 'warning',
    scope: 'node',
    causedBy: ['disk-failed'],
    summary: 'An image is damaged, and no other node has a copy.',
    remedy: 'Import the image on another node, or remove its pods and pull it again.',
  },
  (image: string) => ({
    subject: image,
    text: `the image ${image} is damaged on this node, and no other node has provided a copy`,
    remedy: 'import it on another node, or remove its pods here and then pull or import it again',
  }),
)
