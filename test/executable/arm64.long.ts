import { afterAll, beforeAll, describe, expect, test } from 'bun:test'
import { copyFileSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { unpackBird } from '../../agent/payload/bird-program.ts'
import { unpackFilesystemPrograms } from '../../agent/payload/filesystem-programs.ts'
import { unpackProxy } from '../../agent/payload/proxy-program.ts'
import { unpackRestic } from '../../agent/payload/restic-program.ts'
import { dist, type Ended, makeScratch, mustRun, root, run } from './built.ts'
import { elfFiles, tooNew } from './glibc-needs.ts'

/** Runs a program for arm64 on this machine; on arm64 itself, directly. */
const emulator = process.arch === 'arm64' ? [] : ['qemu-aarch64-static', '-L', '/usr/aarch64-linux-gnu']

describe('the executable for arm64', () => {
  const scratch = makeScratch('arm64')
  const copy = join(scratch.path, 'skein')
  const data = join(scratch.path, 'data')

  beforeAll(() => {
    mustRun([join(root, 'scripts/build'), '--target', 'linux-arm64'])
    copyFileSync(join(dist, process.arch === 'arm64' ? 'skein' : 'skein-linux-arm64'), copy)
  }, 1_800_000)

  afterAll(() => scratch.remove())

  const arm64 = (...command: string[]): Ended => run([...emulator, ...command], {}, scratch.path)

  test('checks itself, as far as emulation lets it', () => {
    const { out } = arm64(copy, 'check', '-o', 'json', '--data-dir', data)
    const findings = JSON.parse(out) as { item: string; state: string }[]
    for (const item of ['sodium', 'store', 'payload', 'kernel', 'glibc']) {
      expect(findings.find((finding) => finding.item === item)).toMatchObject({ item, state: 'ok' })
    }
    // The emulator hands execve() to the kernel, which knows no arm64 program: these are started through it below.
    expect(findings.map(({ item }) => item)).toContain('containerd')
  }, 300_000)

  test('its payload holds programs for arm64', () => {
    const version = (program: string, ...args: string[]) =>
      arm64('-E', `LD_LIBRARY_PATH=${data}/payload/current/lib`, join(data, 'payload/current/bin', program), ...args)
    expect(tooNew(elfFiles(join(data, 'payload/current')))).toEqual([])
    if (emulator.length === 0) return
    expect(version('containerd', '--version').out).toContain('2.3.')
    expect(version('runc', '--version').out).toContain('1.5.')
    // The emulator has no netfilter sockets: to come that far, nft has found all its libraries and their symbols.
    const nft = version('nft', '--version')
    expect(nft.out + nft.err).toMatch(/nftables v1\.1\.3|Unable to initialize Netlink socket/)
    expect(version('pause', '-V').out).toContain('catatonit')
  }, 300_000)

  test('its kubectl and Helm run', () => {
    // This unpacks them. Under emulation, it cannot start them.
    arm64(copy, 'kubectl', '--data-dir', data, 'version', '--client')
    const clients = join(data, 'payload/clients')
    const folder = join(clients, readdirSync(clients)[0]!)
    expect(arm64(join(folder, 'kubectl'), 'version', '--client').out).toContain('v1.37.')
    expect(arm64(join(folder, 'helm'), 'version').out).toContain('v4.')
  }, 300_000)

  test('its restic runs', async () => {
    const payload = { path: (name: string) => join(data, 'payload/current', name) }
    expect(arm64(await unpackRestic(payload, join(scratch.path, 'restic')), 'version').out).toContain('restic 0.20')
  }, 300_000)

  test('its e2fsprogs and btrfs-progs run with their own libraries', async () => {
    const payload = { path: (name: string) => join(data, 'payload/current', name) }
    const programs = await unpackFilesystemPrograms(payload, join(scratch.path, 'filesystem'))
    for (const command of [programs.btrfs, programs.mkfsBtrfs, programs.btrfstune])
      expect(arm64(...command, '--version').out).toContain('v6.14')
    // The emulator cannot run the host's `env`.
    for (const command of [programs.mke2fs.slice(2), programs.e2fsck.slice(2), programs.resize2fs])
      expect(arm64(...command, '-V').err).toContain(' 1.47.')
  }, 300_000)

  test('its BIRD runs with its own libraries', async () => {
    const payload = { path: (name: string) => join(data, 'payload/current', name) }
    const command = await unpackBird(payload, join(scratch.path, 'bird'))
    expect(arm64(...command, '--version').err).toContain('BIRD version 2.17')
  }, 300_000)

  test('its proxy runs with its own libraries', async () => {
    const payload = { path: (name: string) => join(data, 'payload/current', name) }
    const command = await unpackProxy(payload, join(scratch.path, 'proxy'))
    expect(arm64(...command, '-v').out).toContain('HAProxy version 3.0')
  }, 300_000)
})
