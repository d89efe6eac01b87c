// Many datagrams in one call (recvmmsg(2), sendmmsg(2)).

#define _GNU_SOURCE
#include "CLinux.h"

#include <sys/socket.h>

int receive_datagrams(int socket, void *bytes, size_t room, struct arrival *arrivals) {
  struct iovec places[MOST_DATAGRAMS];
  struct mmsghdr messages[MOST_DATAGRAMS];
  for (int i = 0; i < MOST_DATAGRAMS; i++) {
    places[i] = (struct iovec){(char *)bytes + i * room, room};
    messages[i].msg_hdr = (struct msghdr){
        .msg_name = &arrivals[i].sender, .msg_namelen = sizeof arrivals[i].sender, .msg_iov = &places[i], .msg_iovlen = 1};
  }
  int count = recvmmsg(socket, messages, MOST_DATAGRAMS, MSG_DONTWAIT, NULL);
  for (int i = 0; i < count; i++) arrivals[i].size = messages[i].msg_len;
  return count;
}

int send_datagrams(int socket, const void *bytes, size_t size, int count) {
  struct iovec places[MOST_DATAGRAMS];
  struct mmsghdr messages[MOST_DATAGRAMS];
  if (count > MOST_DATAGRAMS) count = MOST_DATAGRAMS;
  for (int i = 0; i < count; i++) {
    places[i] = (struct iovec){(char *)bytes + i * size, size};
    messages[i].msg_hdr = (struct msghdr){.msg_iov = &places[i], .msg_iovlen = 1};
  }
  return sendmmsg(socket, messages, count, 0);
}
