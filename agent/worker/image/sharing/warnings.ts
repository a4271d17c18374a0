import { defineWarning } from '../../../framework/warning.ts'

export const damagedImageCopy = defineWarning(
  {
    code: 'image-copy-damaged',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary: 'Within the last hour, a layer from another node did not match its digest and was discarded.',
    remedy: "Check the other node's disk, and remove the image there with skein images remove.",
  },
  ({ node, image }: { node: string; image: string }) => ({
    subject: node,
    text: `a layer of ${image} from ${node} did not match its digest and was discarded`,
  }),
)
