/** A set of regions as a bitmap, in the layout of the disk and the network: region 0 is the lowest bit of byte 0. */
export class RegionSet {
  readonly bytes: Uint8Array

  constructor(bytes: Uint8Array) {
    this.bytes = bytes
  }

  static empty(regionCount: number): RegionSet {
    return new RegionSet(new Uint8Array(Math.ceil(regionCount / 8)))
  }

  static full(regionCount: number): RegionSet {
    return new RegionSet(RegionSet.empty(regionCount).bytes.fill(0xff))
  }

  get isEmpty(): boolean {
    return this.bytes.every((byte) => byte === 0)
  }

  /** A copy with room for at least this many regions. */
  enlarged(regionCount: number): RegionSet {
    return RegionSet.empty(Math.max(regionCount, this.bytes.length * 8)).union(this)
  }

  has(region: number): boolean {
    return ((this.bytes[region >> 3] ?? 0) & (1 << (region & 7))) !== 0
  }

  add(region: number): void {
    this.bytes[region >> 3]! |= 1 << (region & 7)
  }

  delete(region: number): void {
    this.bytes[region >> 3]! &= ~(1 << (region & 7))
  }

  /** Like `intersection`, returns a new set with the capacity of this one. */
  union(other: RegionSet): RegionSet {
    return new RegionSet(this.bytes.map((byte, index) => byte | other.bytes[index]!))
  }

  intersection(other: RegionSet): RegionSet {
    return new RegionSet(this.bytes.map((byte, index) => byte & other.bytes[index]!))
  }

  equals(other: RegionSet): boolean {
    return Buffer.compare(this.bytes, other.bytes) === 0
  }
}
