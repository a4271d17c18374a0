/** Places the nodes on a ring, site after site, in percent of the map. The first site is centred at the top. */
export function mapPlaces(sites: readonly (readonly string[])[]): Map<string, { x: number; y: number }> {
  const names = sites.flat()
  const offset = sites.length > 1 ? (sites[0]!.length - 1) / 2 : 0
  const angles = names.map((_, index) => (2 * Math.PI * (index - offset)) / names.length)
  const heights = angles.map(Math.cos)
  const [top, bottom] = [Math.max(...heights), Math.min(...heights)]
  const placeAt = (angle: number) => ({
    x: 50 + 50 * Math.sin(angle),
    y: top === bottom ? 50 : (100 * (top - Math.cos(angle))) / (top - bottom),
  })
  return new Map(names.map((name, index) => [name, placeAt(angles[index]!)]))
}
