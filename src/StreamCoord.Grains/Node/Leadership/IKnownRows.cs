namespace StreamCoord.Grains.Leadership;

/// <summary>The part of <see cref="KnownLeadership"/> that guards the table, without SQLite, which the simulator cannot run.</summary>
internal interface IKnownRows
{
    long Now { get; }

    bool Has(LeadershipRow row);

    string? FindProblem(IReadOnlyList<LeadershipRow> rows, long since, bool isWhole);

    Task StoreAsync(IReadOnlyList<LeadershipRow> rows);

    Task ForgetAsync(TopicId topicId);

    Task ForgetOthersAsync(IReadOnlyList<LeadershipRow> rows, long since);
}
