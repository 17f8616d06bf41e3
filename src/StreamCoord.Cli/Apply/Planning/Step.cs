namespace StreamCoord.Cli.Apply;

internal enum StepKind
{
    Create,
    Change,
    Delete,
}

/// <summary>What a plan does to one object. Immutable.</summary>
/// <param name="Kind">What it does.</param>
/// <param name="Details">What it sets, a line each.</param>
/// <param name="Run">Makes the change. A creation returns the new object's identity, if it has one.</param>
internal sealed record Step(StepKind Kind, IReadOnlyList<string> Details, Func<Task<string?>> Run)
{
    public Step(StepKind kind, IReadOnlyList<string> details, Func<Task> run)
        : this(kind, details, async () =>
        {
            await run();
            return null;
        }) { }

    /// <summary>The object's kind and name, such as "topic orders".</summary>
    public string Key { get; init; } = "";

    /// <summary>What else the step rests on, such as the object's identity and version. Only the plan's id shows it.</summary>
    public string Basis { get; init; } = "";

    /// <summary>What the step destroys for good, or null.</summary>
    public string? Loss { get; init; }

    /// <summary>What is worth knowing, but changes by the second, such as the readers of a topic.</summary>
    public IReadOnlyList<string> Remarks { get; init; } = [];

    /// <summary>The part of the step that would obstruct later ones, such as a new team's limits. It runs after all of them.</summary>
    public Func<Task>? Finish { get; init; }

    /// <summary>Among the steps of a section, those of a higher stage start after those of a lower one have ended.</summary>
    public int Stage { get; init; }

    /// <summary>Steps that write the same stored entry name it here, and run one after another.</summary>
    public string? Lane { get; init; }
}
