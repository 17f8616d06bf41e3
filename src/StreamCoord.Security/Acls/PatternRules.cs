using System.Collections.ObjectModel;

namespace StreamCoord.Security;

/// <summary>
/// The rules of one pattern. A decision takes time for the requester's roles or for the principals that the rules name, whichever are
/// fewer. Immutable.
/// </summary>
internal sealed class PatternRules(IReadOnlyList<AclRule> rules) : ReadOnlyCollection<AclRule>([.. rules])
{
    private static readonly string Everybody = Principal.Everybody.ToString();

    // Built on first use, because a change of a user replaces all patterns. Threads that race build equal ones.
    private Dictionary<string, AclRule[]> Denying => field ??= IndexOf(AclEffect.Deny);

    private Dictionary<string, AclRule[]> Allowing => field ??= IndexOf(AclEffect.Allow);

    public bool Denies(in Requester requester, AclOperation operation) => Applies(Denying, requester, operation);

    public bool Allows(in Requester requester, AclOperation operation) => Applies(Allowing, requester, operation);

    private static bool Applies(Dictionary<string, AclRule[]> index, in Requester requester, AclOperation operation)
    {
        // The user and User:* count too.
        if (index.Count <= 2 + (requester.Assigned?.Count ?? 0) + (requester.Claimed?.Count ?? 0))
        {
            foreach (AclRule[] same in index.Values)
            {
                if (Applies(same, requester, operation))
                {
                    return true;
                }
            }
            return false;
        }
        return Applies(index.GetValueOrDefault(requester.Principal), requester, operation)
            || Applies(index.GetValueOrDefault(Everybody), requester, operation)
            || AppliesToRoles(index, requester.Assigned, requester, operation)
            || AppliesToRoles(index, requester.Claimed, requester, operation);
    }

    private static bool AppliesToRoles(
        Dictionary<string, AclRule[]> index,
        IEnumerable<string>? roles,
        in Requester requester,
        AclOperation operation
    )
    {
        foreach (string role in roles ?? [])
        {
            if (Applies(index.GetValueOrDefault(role), requester, operation))
            {
                return true;
            }
        }
        return false;
    }

    private static bool Applies(ReadOnlySpan<AclRule> rules, in Requester requester, AclOperation operation)
    {
        foreach (AclRule rule in rules)
        {
            if (rule.Permission == AclEffect.Deny ? rule.Covers(requester, operation) : Authorizer.Grants(rule, requester, operation))
            {
                return true;
            }
        }
        return false;
    }

    private Dictionary<string, AclRule[]> IndexOf(AclEffect effect) =>
        this.Where(rule => rule.Permission == effect)
            .SelectMany(rule => new[] { rule.Principal, rule.Respelled }.Distinct(), (rule, name) => (Rule: rule, Name: name))
            .GroupBy(each => each.Name, each => each.Rule)
            .ToDictionary(same => same.Key, same => same.ToArray());
}
