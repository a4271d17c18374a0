import { expect, test } from 'bun:test'
import { negotiate } from './negotiation.ts'
import { parseRequest } from './request-info.ts'

// Cases after k8s.io/apiserver/pkg/endpoints/request/requestinfo_test.go: method, path, then
// verb group/version resource/subresource namespace name.
test.each([
  ['GET /api/v1/namespaces', 'list /v1 namespaces'],
  ['GET /api/v1/namespaces/other', 'get /v1 namespaces other other'],
  ['GET /api/v1/namespaces/other/pods', 'list /v1 pods other'],
  ['GET /api/v1/namespaces/other/pods/foo', 'get /v1 pods other foo'],
  ['HEAD /api/v1/namespaces/other/pods/foo', 'get /v1 pods other foo'],
  ['GET /api/v1/pods', 'list /v1 pods'],
  ['GET /api/v1/pods?watch=1', 'watch /v1 pods'],
  ['GET /api/v1/pods?watch=false', 'list /v1 pods'],
  ['GET /api/v1/watch/namespaces/other/pods', 'watch /v1 pods other'],
  ['GET /api/v1/namespaces/other/pods?fieldSelector=metadata.name%3Dfoo', 'list /v1 pods other foo'],
  ['GET /api/v1/namespaces/other/pods/foo/log', 'get /v1 pods/log other foo'],
  ['PUT /api/v1/namespaces/other/finalize', 'update /v1 namespaces/finalize other other'],
  ['PUT /api/v1/namespaces/other/status', 'update /v1 namespaces/status other other'],
  ['POST /api/v1/namespaces/other/pods', 'create /v1 pods other'],
  ['DELETE /api/v1/namespaces/other/pods', 'deletecollection /v1 pods other'],
  ['DELETE /api/v1/namespaces/other/pods/foo', 'delete /v1 pods other foo'],
  ['PATCH /apis/apps/v1/namespaces/other/deployments/foo/scale', 'patch apps/v1 deployments/scale other foo'],
  ['GET /apis/apps/v1/deployments', 'list apps/v1 deployments'],
  ['GET /apis/apps/v1', 'none'],
  ['GET /api/v1', 'none'],
  ['GET /healthz', 'none'],
  ['GET /api/v1/w%61tch/namespaces/other/secrets/foo', 'watch /v1 secrets other foo'],
  ['GET /api/v1/namespaces/other/pods?watch=FALSE', 'list /v1 pods other'],
  ['GET /api/v1/pods?fieldSelector=spec.x%3Dy,metadata.name%3D%3Dfoo', 'list /v1 pods foo'],
  ['GET /api/v1/pods?fieldSelector=metadata.name!%3Dfoo', 'list /v1 pods'],
  ['GET /api/v1/namespaces/other%2Fpods/foo', 'get /v1 pods other foo'],
  ['GET //api/v1/namespaces/other/pods//', 'list /v1 pods other'],
  ['GET /api/v1/namespaces/other//pods', 'get /v1 other pods'],
  ['GET /api/v1/namespaces/other/pods/../secrets/foo', 'get /v1 pods/secrets other ..'],
  ['GET /api/v1/proxy/namespaces/other/pods/foo/x', 'proxy /v1 pods other foo'],
  ['GET /api/v1/namespaces/%ff/pods', 'list /v1 pods \ufffd'],
  ['OPTIONS /api/v1/pods', '/v1 pods'],
])('%s is %s', (line, expected) => {
  const [method, url] = line.split(' ') as [string, string]
  const info = parseRequest(method, url)
  const what = info.subresource === '' ? info.resource : `${info.resource}/${info.subresource}`
  const text = `${info.verb} ${info.group}/${info.version} ${what} ${info.namespace} ${info.name}`
    .replaceAll(/ +/g, ' ')
    .trim()
  expect(info.isResource ? text : 'none').toBe(expected)
})

test('an escape that is none makes the path malformed, one of no text does not', () => {
  const isMalformed = (path: string) => parseRequest('GET', path).isMalformed
  expect(['/a%zz', '/a%2', '/%', '/%ff', '/%41'].map(isMalformed)).toEqual([true, true, true, false, false])
})

test.each([
  ['/api/v1/namespaces/a/pods/p/proxy/x%2Fy/?q=1', '/api/v1/namespaces/a/pods/p/proxy', '/x%2Fy/', '?q=1'],
  ['/api/v1/namespaces/a/pods/p/proxy', '/api/v1/namespaces/a/pods/p/proxy', '', ''],
  ['/api/v1/namespaces%2fa/pods/p/proxy%2Fx', '/api/v1/namespaces%2fa/pods/p/proxy', '/x', ''],
  ['/api/v1/namespaces/a/pods/p/proxy/..', '/api/v1/namespaces/a/pods/p/proxy', '/..', ''],
  ['/api/v1/nodes/n/proxy//x', '/api/v1/nodes/n/proxy', '//x', ''],
])('what %s asks of the other side of a proxy', (target, base, path, search) => {
  expect(parseRequest('GET', target).proxy).toEqual({ base, path, search })
})

test.each([
  [null, 'json '],
  ['*/*', 'json '],
  ['application/yaml', 'yaml '],
  ['application/vnd.kubernetes.protobuf,application/json', 'protobuf '],
  ['application/json;q=0.1, application/yaml;q=0.9', 'yaml '],
  ['application/json;as=Table;v=v1;g=meta.k8s.io,application/json', 'json Table'],
  ['application/json;as=Table;v=v1beta1;g=meta.k8s.io,application/json', 'json Table'],
  ['application/json;as=Table;v=v2;g=meta.k8s.io,application/json', 'json '],
  [
    'application/vnd.kubernetes.protobuf;as=PartialObjectMetadata;g=meta.k8s.io;v=v1,application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1',
    'protobuf PartialObjectMetadata',
  ],
  ['text/html,application/*', 'json '],
])('Accept %p is answered in %p', (accept, expected) => {
  const { mediaType, as = '' } = negotiate(accept)
  expect(`${mediaType} ${as}`).toBe(expected)
})

test('an encoding we do not have is 406', () => {
  for (const type of ['application/cbor', 'constructor']) {
    expect(() => negotiate(type)).toThrow('only the following media types are accepted')
  }
})
