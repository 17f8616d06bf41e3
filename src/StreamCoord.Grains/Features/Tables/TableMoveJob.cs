using Microsoft.Extensions.Logging;
using StreamCoord.Events;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Topics;
using StreamCoord.Problems;
using StreamCoord.Tables;
using StreamCoord.Tables.Writing;

namespace StreamCoord.Grains.Tables;

/// <summary>
/// Copies the tables into the cluster's folder that no writer copies. The controller does that for tables that are off, and each silo for
/// those in its own data directory, which no other can read. Thread-safe.
/// </summary>
internal sealed class TableMoveJob(
    Controller controller,
    TopicStore store,
    TableJob writers,
    TableServices services,
    ILogger<TableMoveJob> logger
) : BackgroundJob(new JobSchedule(Math.Min(services.Options.DeleteDelayMs, IntervalMsMax)), services.Time, logger), IProblemSource
{
    private const int IntervalMsMax = 10_000;

    private static readonly ProblemKind Failing = new(
        "table-not-copied",
        SubjectKinds.Topic,
        "It depends on files that backups do not keep."
    )
    {
        HasNames = true,
    };

    private volatile ClusterProblem[] _problems = [];

    public IEnumerable<ClusterProblem> Problems => _problems;

    protected override async Task RunRoundAsync(CancellationToken stopping)
    {
        List<ClusterProblem> problems = [];
        foreach ((TopicId topicId, TableState state) in await services.Nodes.ListElsewhereAsync(services.Stores.FindOwnerAsync))
        {
            if (
                services.Images.FindName(topicId) is { } name
                && await services.Attempts.TryAsync(() => MoveAsync(name, state, stopping)) is { } failure
            )
            {
                string message = $"The table of topic '{name}' cannot be copied to this cluster's own folder. {failure}";
                problems.AddRange(Failing.OfEach(name, [message], $"tables describe {name}"));
            }
        }
        _problems = [.. problems];
    }

    private async Task MoveAsync(string name, TableState state, CancellationToken stop)
    {
        if (await store.ReadAsync(name) is not { IsBeingDeleted: false } stored)
        {
            return;
        }
        var topic = TableTopic.Of(name, stored);
        bool isMine = services.Stores.IsOnThisSilo(state.Owner) || (!topic.IsOn && controller.Term is not null);
        if (isMine && await writers.EnsureAsync(name) is null)
        {
            var partitions = new TablePartitions(topic, services);
            TableContext context = services.ContextOf(topic, partitions) with { IsUpsert = state.IsUpsert };
            var opening = new TableOpening(context, partitions.Count, stop) { MayCreate = false };
            await (
                TableLibraries.FindObstacle() is { } obstacle
                    ? throw new TableException(obstacle)
                    : services.Openings.RunAsync(opening.OpenAsync, stop)
            );
        }
    }
}
