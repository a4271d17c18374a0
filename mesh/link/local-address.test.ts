import { expect, test } from 'bun:test'
import { testAsRoot } from '../../test/lab/as-root.ts'
import { output } from '../../test/lab/command.ts'
import { isLocalAddress } from './local-address.ts'

const subnets = ['192.168.1.7/24', '203.0.113.7/24', '100.64.0.7/10', '2001:db8:1::7/64', 'fe80::7%eth0/64']

test.each([
  ['127.0.0.1', true],
  ['::1', true],
  ['169.254.3.4', true],
  ['fe80::1%eth0', true],
  ['192.168.1.9', true],
  ['::ffff:192.168.1.9', true],
  ['2001:db8:1::9', true],
  ['192.168.2.9', false],
  ['203.0.113.9', false],
  ['::ffff:203.0.113.9', false],
  ['100.64.0.9', false],
  ['2001:db8:2::9', false],
  ['example.org', false],
])('%s is local: %p', (host, isLocal) => {
  expect(isLocalAddress(host, subnets)).toBe(isLocal)
})

testAsRoot('a subnet stays local while its device has no carrier, until the device is removed', async () => {
  const script = `const { isOnLocalNetwork } = await import(${JSON.stringify(`${import.meta.dir}/local-address.ts`)})
    async function after(commands, isListed) {
      await Bun.$\`sh -ec \${commands}\`
      while ('eth0' in require('node:os').networkInterfaces() !== isListed) await Bun.sleep(20)
      return isOnLocalNetwork('192.168.1.3')
    }
    console.log(JSON.stringify([
      await after('ip link add eth0 up type veth peer name port; ip link set port up; ip address add 192.168.1.2/24 dev eth0', true),
      await after('ip link set port down', false),
      await after('ip link delete eth0', false),
    ]))`
  expect(JSON.parse(await output(['unshare', '--net', process.execPath, '-e', script]))).toEqual([true, true, false])
})
