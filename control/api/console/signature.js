// AWS Signature Version 4, as every client of the API signs. Browsers offer `crypto.subtle` only
// on HTTPS and localhost, so SHA-256 comes from a library.
import sha256 from './vendor/sha256.js';

const ALGORITHM = 'AWS4-HMAC-SHA256';

/** Everything but letters, digits and "-._~". */
export function encode(text) {
  const asHex = (character) => '%' + character.charCodeAt(0).toString(16).toUpperCase();
  return encodeURIComponent(text).replace(/[!'()*]/g, asHex);
}

/** { b: 2, a: 1 } as "a=1&b=2", in the order in which it is signed. */
export function encodeQuery(query) {
  const pairs = Object.entries(query).map(([name, value]) => [encode(name), encode(value)]);
  pairs.sort((one, other) => (one[0] < other[0] ? -1 : 1));
  return pairs.map((pair) => pair.join('=')).join('&');
}

/** "20150830T123600Z" */
export function timeText(date) {
  return date.toISOString().replace(/[-:]|\.\d+/g, '');
}

function canonicalRequest({ method, path, query, headers, body }) {
  const names = Object.keys(headers).sort();
  const lines = names.map((name) => `${name}:${headers[name].trim().replace(/ +/g, ' ')}\n`);
  const signed = names.join(';');
  const encodedPath = path.split('/').map(encode).join('/');
  const text = [method, encodedPath, encodeQuery(query), lines.join(''), signed, sha256(body)];
  return { signed, text: text.join('\n') };
}

/**
 * The Authorization field of a request. `path` is as it is sent, names of `headers` are in lower
 * case with "host" and "x-amz-date" among them, `key` has an id and a secret.
 */
export function authorization(request, key, region, service) {
  const time = request.headers['x-amz-date'];
  const scope = [time.slice(0, 8), region, service, 'aws4_request'];
  const { signed, text } = canonicalRequest(request);
  const signing = scope.reduce(
    (secret, part) => sha256.hmac.array(secret, part),
    'AWS4' + key.secret,
  );
  const signature = sha256.hmac(
    signing,
    [ALGORITHM, time, scope.join('/'), sha256(text)].join('\n'),
  );
  const credential = `${key.id}/${scope.join('/')}`;
  return `${ALGORITHM} Credential=${credential}, SignedHeaders=${signed}, Signature=${signature}`;
}
