-- If a reused connection to a pod ends without a response, HAProxy 3.0 sends no error, so that the client repeats the
-- request: it closes an HTTP/1 connection, and refuses an HTTP/2 stream (haproxy/haproxy#3414). The pod may have processed
-- the request, though. No option changes this, but a filter can still respond. HAProxy is also silent after a connect
-- timeout, except for the first request of a client's connection.

-- By the status that HAProxy has noted.
local replies = {
  [0] = { status = 502, text = 'the application closed the connection without a response\n' },
  [503] = { status = 503, text = 'the application is not reachable\n' },
}
-- The HTTP/2 error with which a pod promises that it has not processed the request.
local refused_stream = 7

local AlwaysAnswer = { id = 'always answer', flags = filter.FLT_CFG_FL_HTX }

-- It has no state, so all requests share one instance.
function AlwaysAnswer:new() return self end

function AlwaysAnswer:end_analyze(txn, channel)
  if not channel:is_resp() or txn:get_var('txn.answered') then return end
  local reply = replies[txn.f:txn_status()]
  if not reply or txn.f:bs_rst_code() == refused_stream then return end
  local headers = { ['content-type'] = { 'text/plain' }, ['cache-control'] = { 'no-cache' } }
  txn:done({ status = reply.status, headers = headers, body = reply.text })
end

core.register_filter('always-answer', AlwaysAnswer, function(class) return class end)
