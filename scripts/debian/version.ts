/** The order of Debian's package versions, as section 5.6.12 of its policy manual defines it. */

function split(version: string): [epoch: string, upstream: string, revision: string] {
  const [, epoch = '0', upstream = '', revision = ''] = /^(?:(\d+):)?(.*?)(?:-([^-]*))?$/.exec(version)!
  return [epoch, upstream, revision]
}

/** A tilde sorts before the end of the text, and letters sort before other characters. */
function weight(character: string | undefined): number {
  if (character === undefined) return 0
  if (character === '~') return -1
  return character.charCodeAt(0) + (/[a-z]/i.test(character) ? 0 : 256)
}

function compareParts(a: string, b: string): number {
  const [left, right] = [a, b].map((part) => [...part.matchAll(/(\D*)(\d*)/g)])
  for (let index = 0; index < Math.max(left!.length, right!.length); index++) {
    const [, leftText = '', leftNumber = ''] = left![index] ?? []
    const [, rightText = '', rightNumber = ''] = right![index] ?? []
    for (let at = 0; at < Math.max(leftText.length, rightText.length); at++) {
      const difference = weight(leftText[at]) - weight(rightText[at])
      if (difference !== 0) return difference
    }
    const difference = Number(BigInt(leftNumber) - BigInt(rightNumber))
    if (difference !== 0) return difference
  }
  return 0
}

export function isOlder(version: string, than: string): boolean {
  const other = split(than)
  const differences = split(version).map((part, index) => compareParts(part, other[index]!))
  return (differences.find((difference) => difference !== 0) ?? 0) < 0
}
