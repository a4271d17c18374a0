import { sizeText } from '../../../../api/schema/size-text.ts'
import { type ListedImage, shortId } from '../../../worker/image/listing.ts'

export const imageHeads = ['NAME', 'ID', 'SIZE', 'SOURCE', 'IN USE']

/** One row for each of the image's names. */
export function imageRows(image: ListedImage): string[][] {
  const size = sizeText(image.sizeBytes)
  return namesOf(image).map((name) => [name, shortId(image.id), size, image.source, image.inUse ? 'yes' : 'no'])
}

export const removalText = (image: ListedImage): string => `removed ${namesOf(image).join(', ')} (${shortId(image.id)})`

function namesOf({ tags, digests }: ListedImage): string[] {
  return tags.length > 0 ? tags : [`${digests[0]?.split('@')[0] ?? '<none>'}:<none>`]
}
