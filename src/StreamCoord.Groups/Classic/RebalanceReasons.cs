namespace StreamCoord.Groups.Classic;

/// <summary>Collects why a group of either protocol rebalances, until its host takes the reasons. Not thread-safe.</summary>
internal sealed class RebalanceReasons
{
    public const string Joined = "joined";
    public const string Left = "left";
    public const string Removed = "was removed by an administrator";
    public const string Resubscribed = "changed its subscription";
    public const string Silent = "timed out: it sent no heartbeat within session.timeout.ms";
    public const string Slow = "timed out: it did not complete a rebalance within max.poll.interval.ms";

    private const int CountMax = 100;

    // The limit of KIP-800.
    private const int ClientReasonCharsMax = 255;

    private readonly List<string> _reasons = [];

    public void Add(GroupMember member, string what, string? clientReason = null) =>
        Add(member.Id, member.ClientId, member.ClientHost, what, clientReason);

    public void Add(string memberId, string clientId, string host, string what, string? clientReason)
    {
        string client = memberId.StartsWith(clientId, StringComparison.Ordinal) ? "" : $" of client {clientId}";
        string address = host.Length == 0 ? "" : $" at {host.TrimStart('/')}";
        string said = string.IsNullOrEmpty(clientReason)
            ? ""
            : $" (client's reason: {clientReason[..Math.Min(clientReason.Length, ClientReasonCharsMax)]})";
        Add($"Member {memberId}{client}{address} {what}{said}.");
    }

    public void Add(string reason)
    {
        if (_reasons.Count < CountMax)
        {
            _reasons.Add(reason);
        }
    }

    public IReadOnlyList<string> Take()
    {
        string[] taken = [.. _reasons];
        _reasons.Clear();
        return taken;
    }
}
