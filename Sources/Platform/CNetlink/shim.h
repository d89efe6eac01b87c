// libnl-3 and libnl-route-3: netlink messages, addresses and links; and the kernel's headers about rules, virtual services and nf_tables.
// First, so that the kernel leaves to the C library what both define.
#include <netinet/in.h>

#include <linux/fib_rules.h>
#include <linux/genetlink.h>
#include <linux/ip_vs.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <netlink/addr.h>
#include <netlink/attr.h>
#include <netlink/cache.h>
#include <netlink/errno.h>
#include <netlink/msg.h>
#include <netlink/netlink.h>
#include <netlink/route/addr.h>
#include <netlink/route/link.h>
#include <netlink/socket.h>

// Newer headers call this key NFT_META_IFTYPE, and keep the old name as a macro that Swift cannot import.
static const enum nft_meta_keys NFT_META_INPUT_TYPE = NFT_META_IIFTYPE;
