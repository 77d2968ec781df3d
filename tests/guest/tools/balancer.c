// A load balancer for one service: hands each connection on to one of the servers that FILE names, in
// turn, and ends them all when FILE names others. It ends with the process that started it.
//
//   balancer ADDRESS PORT FILE    FILE holds addresses, one a line, and is replaced, never written in
//                                 place
#include <arpa/inet.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/time.h>

#include "tool.h"

enum {
  kMaxServers = 8,
  kMaxConnections = 64,  // a few clients, and what they left when their server was cut off
  kLookMs = 20,          // how soon a change of FILE is noticed
  kConnectLimitS = 2,
  kBufferBytes = 1 << 18,
};

struct Servers {
  int count;
  char addresses[kMaxServers][INET_ADDRSTRLEN];
};

struct Connection {
  int sockets[2];  // to the client, to the server
  int copiers;     // threads that use them; 0: the place is free
};

struct Way {
  struct Connection* connection;
  int from;  // which of the two sockets
};

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static struct Connection connections[kMaxConnections];

// Both threads of the connection notice, wherever they are.
static void HangUp(struct Connection* connection) {
  for (int i = 0; i < 2; ++i) shutdown(connection->sockets[i], SHUT_RDWR);
}

static void Release(struct Connection* connection) {
  pthread_mutex_lock(&mutex);
  HangUp(connection);
  if (connection->copiers == 1) {
    for (int i = 0; i < 2; ++i) close(connection->sockets[i]);
  }
  --connection->copiers;
  pthread_mutex_unlock(&mutex);
}

static int SendAll(int to, const char* bytes, ssize_t count) {
  while (count > 0) {
    ssize_t n = send(to, bytes, (size_t)count, MSG_NOSIGNAL);
    if (n <= 0) return 0;
    bytes += n;
    count -= n;
  }
  return 1;
}

static void* Copy(void* argument) {
  struct Way way = *(struct Way*)argument;
  free(argument);
  const int from = way.connection->sockets[way.from], to = way.connection->sockets[1 - way.from];
  char* buffer = malloc(kBufferBytes);
  if (!buffer) Fail("memory");
  for (ssize_t n; (n = read(from, buffer, kBufferBytes)) > 0;) {
    if (!SendAll(to, buffer, n)) break;
  }
  free(buffer);
  Release(way.connection);
  return NULL;
}

static void StartCopying(struct Connection* connection, int from) {
  pthread_t thread;
  struct Way* way = malloc(sizeof *way);
  if (!way) Fail("memory");
  *way = (struct Way){connection, from};
  if (pthread_create(&thread, NULL, Copy, way) != 0) Fail("pthread_create");
  pthread_detach(thread);
}

static struct sockaddr_in AddressOf(const char* address, const char* port) {
  struct sockaddr_in result = {.sin_family = AF_INET, .sin_port = htons((uint16_t)atoi(port))};
  if (inet_pton(AF_INET, address, &result.sin_addr) != 1) Fail("'%s' is no address", address);
  return result;
}

static int Connect(const char* server, const char* port) {
  struct sockaddr_in address = AddressOf(server, port);
  struct timeval limit = {.tv_sec = kConnectLimitS}, none = {0};
  int fd = socket(AF_INET, SOCK_STREAM, 0);
  if (fd < 0) Fail("socket");
  if (bindresvport(fd, NULL) != 0) Fail("bindresvport");  // the file system refuses other ports
  setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit);  // of connect, too
  if (connect(fd, (struct sockaddr*)&address, sizeof address) != 0) {
    close(fd);
    return -1;
  }
  setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &none, sizeof none);
  return fd;
}

static struct Connection* FreePlace(void) {
  for (int i = 0; i < kMaxConnections; ++i) {
    if (connections[i].copiers == 0) return &connections[i];
  }
  errno = 0;
  Fail("more than %d connections", kMaxConnections);
}

static void Accept(int listener, const char* server, const char* port) {
  int client = accept(listener, NULL, NULL);
  if (client < 0) return;
  int to_server = Connect(server, port);
  if (to_server < 0) {
    close(client);
    return;
  }
  pthread_mutex_lock(&mutex);
  struct Connection* connection = FreePlace();
  *connection = (struct Connection){{client, to_server}, 2};
  pthread_mutex_unlock(&mutex);
  for (int i = 0; i < 2; ++i) StartCopying(connection, i);
}

static void EndAll(void) {
  pthread_mutex_lock(&mutex);
  for (int i = 0; i < kMaxConnections; ++i) {
    if (connections[i].copiers > 0) HangUp(&connections[i]);
  }
  pthread_mutex_unlock(&mutex);
}

static void ReadServers(const char* path, struct Servers* servers) {
  memset(servers, 0, sizeof *servers);  // they are compared as bytes
  FILE* file = fopen(path, "r");
  if (!file) Fail("read %s", path);
  while (servers->count < kMaxServers &&
         fscanf(file, "%15s", servers->addresses[servers->count]) == 1) {
    ++servers->count;
  }
  fclose(file);
  if (servers->count == 0) Fail("no address in %s", path);
}

int main(int argc, char** argv) {
  if (argc != 4) Fail("usage: balancer ADDRESS PORT FILE");
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  struct sockaddr_in address = AddressOf(argv[1], argv[2]);
  int listener = socket(AF_INET, SOCK_STREAM, 0), yes = 1;
  setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
  if (bind(listener, (struct sockaddr*)&address, sizeof address) != 0) Fail("bind %s", argv[1]);
  if (listen(listener, kMaxConnections) != 0) Fail("listen");
  struct Servers servers, named;
  ReadServers(argv[3], &servers);
  for (int turn = 0;;) {
    struct pollfd ready = {.fd = listener, .events = POLLIN};
    int count = poll(&ready, 1, kLookMs);
    ReadServers(argv[3], &named);
    if (memcmp(&servers, &named, sizeof named) != 0) {
      servers = named;
      EndAll();
    }
    if (count > 0) Accept(listener, servers.addresses[turn++ % servers.count], argv[2]);
  }
}
