// libnl-3 and libnl-route-3: netlink messages, addresses and links; and the kernel's headers about rules and virtual services.
#include <linux/fib_rules.h>
#include <linux/genetlink.h>
#include <linux/ip_vs.h>
#include <netlink/addr.h>
#include <netlink/attr.h>
#include <netlink/cache.h>
#include <netlink/errno.h>
#include <netlink/msg.h>
#include <netlink/netlink.h>
#include <netlink/route/addr.h>
#include <netlink/route/link.h>
#include <netlink/socket.h>
