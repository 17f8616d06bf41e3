using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using StreamCoord.Security;

namespace StreamCoord.Grains.Mirrors;

/// <summary>Decides which of a source's ACLs follow it. Pure.</summary>
internal static class CopiedAcls
{
    /// <summary>
    /// ACLs on the cluster stay behind, so that the source does not decide who administers this one. So does the rule that stops the
    /// source's producers for the move, which would stop them here too.
    /// </summary>
    public static bool IsCopied(AclBinding acl, TopicSelection selection, IEnumerable<string> topics) =>
        acl.Check() is null
        && !IsFence(acl)
        && acl.Pattern.ResourceType switch
        {
            AclResourceType.Topic => selection.IncludesAll || topics.Any(acl.Pattern.AppliesTo),
            AclResourceType.Group or AclResourceType.TransactionalId => true,
            _ => false,
        };

    /// <summary>Whether an ACL denies Write on topics to all users.</summary>
    public static bool IsFence(AclBinding acl) =>
        acl
            is {
                Pattern.ResourceType: AclResourceType.Topic,
                Rule: { Principal: "User:*", Host: AclRule.AnyHost, Operation: AclOperation.Write, Permission: AclEffect.Deny }
            };

    /// <summary>Identifies an ACL in few bytes. The value is stored.</summary>
    public static long Hash(AclBinding acl)
    {
        (AclPattern pattern, AclRule rule) = acl;
        string text =
            $"{pattern.ResourceType:D} {pattern.PatternType:D} {rule.Operation:D} {rule.Permission:D} "
            + $"{pattern.Name}\0{rule.Principal}\0{rule.Host}";
        return BinaryPrimitives.ReadInt64BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
    }
}
