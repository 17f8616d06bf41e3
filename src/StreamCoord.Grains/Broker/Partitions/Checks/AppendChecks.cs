using System.Runtime.CompilerServices;
using StreamCoord.Grains.Replicas;
using StreamCoord.Log;
using StreamCoord.Partitions;

namespace StreamCoord.Grains.Partitions.Checks;

/// <summary>Passes the appends of clients through their topic's checks and into the log. One per silo; thread-safe.</summary>
/// <remarks>
/// A check may have to wait, for example for the schema registry. If a later append overtook the waiting one, a producer's records would
/// be reordered. Each partition therefore has one queue for all checks.
/// </remarks>
internal sealed class AppendChecks
{
    /// <summary>All checks, in the order in which they run.</summary>
    private readonly IAppendCheck[] _checks;
    private readonly AbsentKeyCheck _absentKeys;
    private readonly ConditionalWeakTable<PartitionLog, WaitingAppends> _waiting = [];

    public AppendChecks(IServiceProvider services)
    {
        _absentKeys = new AbsentKeyCheck(services);
        _checks =
        [
            new TeamCheck(services),
            new SchemaCheck(services),
            new ChangeFeedCheck(),
            new FenceCheck(new FenceHolders(services)),
            _absentKeys,
        ];
    }

    public KeyClaims ClaimsOf(PartitionLog log) => _absentKeys.ClaimsOf(log);

    public Task<AppendReply> AppendAsync(string topic, PartitionReplica replica, AppendRequest request)
    {
        if (request.Origins is { } origins && ConditionOrigins.FindRefusal(topic, replica.TopicId, origins) is { } refusal)
        {
            return Task.FromResult(refusal);
        }
        (PartitionLog log, TopicSettings config) = (replica.Log, replica.Settings);
        List<IAppendCheck>? checks = null;
        foreach (IAppendCheck check in _checks)
        {
            if (check.AppliesTo(topic, config))
            {
                (checks ??= []).Add(check);
            }
        }
        return checks is null
            ? log.Appends.AppendInlineAsync(request)
            : CheckAsync(new ClientAppend(topic, replica.Partition, log, config, request), checks);
    }

    private Task<AppendReply> CheckAsync(ClientAppend append, List<IAppendCheck> checks)
    {
        WaitingAppends waiting = _waiting.GetValue(append.Log, _ => new WaitingAppends());
        if (checks is [var only] && waiting.IsEmpty && only.TryAppend(append) is { } appending)
        {
            return appending;
        }
        List<Verdict> verdicts = [];
        foreach (IAppendCheck check in checks)
        {
            verdicts.Add(check.Check(append));
            if (verdicts[^1].Refusal is { } refusal)
            {
                return Task.FromResult(refusal);
            }
        }
        Task<AppendReply> reply = waiting.AddAsync(append, verdicts);
        return verdicts[^1].Held is { } held ? HoldAsync(held, reply) : reply;
    }

    private static async Task<AppendReply> HoldAsync(IDisposable held, Task<AppendReply> reply)
    {
        using (held)
        {
            return await reply.ConfigureAwait(false);
        }
    }

    private sealed class WaitingAppends
    {
        private readonly Lock _gate = new();

        // The turn of the last append; each one waits for the previous. Written under _gate.
        private volatile Task _last = Task.CompletedTask;

        public bool IsEmpty => _last.IsCompleted;

        public Task<AppendReply> AddAsync(ClientAppend append, List<Verdict> verdicts)
        {
            lock (_gate)
            {
                Task<Task<AppendReply>> turn = TakeTurnAsync(_last, append, verdicts);
                _last = turn;
                return turn.Unwrap();
            }
        }

        // The outer task completes when the append has entered the log or is refused. If nothing waits, that happens under _gate.
        private static async Task<Task<AppendReply>> TakeTurnAsync(Task before, ClientAppend append, List<Verdict> verdicts)
        {
            await before.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            foreach (Verdict verdict in verdicts)
            {
                if (verdict.InTurn is { } decide && await decide().ConfigureAwait(false) is { } refusal)
                {
                    return Task.FromResult(refusal);
                }
            }
            return append.EnterLogAsync();
        }
    }
}
