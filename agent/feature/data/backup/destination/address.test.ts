import { expect, test } from 'bun:test'
import { parseAddress } from './address.ts'
import { parseCredentials } from './credentials.ts'

test.each([
  ['/mnt/backup/', { kind: 'folder', path: '/mnt/backup' }],
  ['sftp://ann@nas.test/srv/my%20shop/', { user: 'ann', host: 'nas.test', port: 22, path: '/srv/my shop' }],
  ['SFTP://ann@[::1]:23/~/shop', { host: '::1', port: 23, path: './shop' }],
  ['sftp://ann@nas.test', { path: '.' }],
  ['s3://backups', { bucket: 'backups', prefix: '' }],
  ['s3://backups/a/b', { prefix: 'a/b/' }],
])('%s', (text, address) => expect(parseAddress(text)).toMatchObject(address))

test.each(['', 'backup', 'ann@nas:backup', 'sftp://nas.test/a', 'https://nas.test/a', 's3://nas.test:9000/a'])(
  '%p is refused',
  (text) => {
    expect(() => parseAddress(text)).toThrow('expected /FOLDER')
  },
)

test('credentials are read as editors save them', () => {
  const text = '\ufeff# the NAS\r\nexport SFTP_PASSWORD="a=b #c"\r\n\r\naws_access_key_id = id\r\n'
  expect(parseCredentials('file', text)).toEqual({ SFTP_PASSWORD: 'a=b #c', AWS_ACCESS_KEY_ID: 'id' })
})

test('no refusal repeats a secret', () => {
  for (const refused of [() => parseAddress('sftp://ann:hush@nas.test/a'), () => parseCredentials('file', 'hush=1')]) {
    expect(refused).toThrow()
    expect(refused).not.toThrow('hush')
  }
})
