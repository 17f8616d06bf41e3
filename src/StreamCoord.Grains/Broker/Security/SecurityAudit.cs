using StreamCoord.Events;
using StreamCoord.Security;

namespace StreamCoord.Grains.Security;

/// <summary>Describes the changes of ACLs, users, roles and quotas for the audit. Of a credential, it records only the mechanism.</summary>
internal static class SecurityAudit
{
    private static readonly string[] Mechanisms = [SaslMechanism.ScramSha256.Name(), SaslMechanism.ScramSha512.Name()];

    public static void AclChanged(this IEventLog events, AclPattern pattern, IReadOnlyList<AclRule> before, IReadOnlyList<AclRule> after) =>
        events.Changed(
            after.Count > before.Count ? "Created" : "Deleted",
            SubjectKinds.Acl,
            AccessRequest.Describe(pattern),
            string.Join('\n', before.Select(AccessRequest.Describe)),
            string.Join('\n', after.Select(AccessRequest.Describe))
        );

    public static void EntityChanged(
        this IEventLog events,
        QuotaEntity entity,
        Dictionary<string, string> before,
        Dictionary<string, string> after
    )
    {
        if (Mechanisms.Any(mechanism => before.GetValueOrDefault(mechanism) != after.GetValueOrDefault(mechanism)))
        {
            (string had, string has) = (MechanismsOf(before), MechanismsOf(after));
            string action =
                had.Length == 0 ? "Created"
                : has.Length == 0 ? "Deleted"
                : "Changed the credentials of";
            events.Changed(action, SubjectKinds.User, entity.User!, had, has);
        }

        if (RolesOf(before) != RolesOf(after))
        {
            events.Changed("Changed the roles of", SubjectKinds.User, entity.User!, RolesOf(before), RolesOf(after));
        }

        if (LimitsOf(before) != LimitsOf(after))
        {
            string name = string.Join(", ", entity.Parts.Select(part => $"{part.Key}={part.Value ?? "<default>"}"));
            events.Changed("Changed", SubjectKinds.Quota, name, LimitsOf(before), LimitsOf(after));
        }
    }

    private static string MechanismsOf(Dictionary<string, string> config) => string.Join('\n', Mechanisms.Where(config.ContainsKey));

    private static string RolesOf(Dictionary<string, string> config) => string.Join('\n', EntityConfigs.RoleNames(config));

    private static string LimitsOf(Dictionary<string, string> config) =>
        RecordedEvent.Lines(EntityConfigs.Limits(config).Select(limit => KeyValuePair.Create(limit.Key.Name(), limit.Value)));
}
