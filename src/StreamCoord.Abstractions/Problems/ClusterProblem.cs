namespace StreamCoord.Problems;

/// <summary>What the problems of one kind have in common. The capability that reports them defines it.</summary>
/// <param name="Name">A name that stays the same, such as mirror-blocked, for programs and alerts.</param>
/// <param name="SubjectKind">What it is about: one of <see cref="Events.SubjectKinds"/>.</param>
/// <param name="Effect">What it means for clients or for the data, as a sentence.</param>
/// <param name="IsCritical">Whether clients fail or data is being lost.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.ProblemKind")]
internal sealed record ProblemKind(
    [property: Id(0)] string Name,
    [property: Id(1)] string SubjectKind,
    [property: Id(2)] string Effect,
    [property: Id(3)] bool IsCritical = false
)
{
    /// <summary>Whether its messages can name topics or stores, so that only those who may describe the cluster can read them.</summary>
    [Id(4)]
    public bool HasNames { get; init; }

    /// <summary>
    /// Escapes a name for a command. Clients choose the names of groups, and an operator pastes the command into a shell.
    /// </summary>
    public static string Escape(string name) =>
        string.Concat(
            name.Select(each =>
                char.IsControl(each) ? "\\?"
                : char.IsAscii(each) && !char.IsAsciiLetterOrDigit(each) && each is not ('.' or '_' or '-' or ':' or '/') ? $"\\{each}"
                : $"{each}"
            )
        );

    /// <summary>Reports a problem of this kind.</summary>
    public ClusterProblem Of(object subject, string message, string? command = null) => new(this, $"{subject}", message, command);

    /// <summary>Reports a problem for each message that is not null.</summary>
    public IEnumerable<ClusterProblem> OfEach(object subject, IEnumerable<string?> messages, string? command = null) =>
        messages.OfType<string>().Select(message => Of(subject, message, command));
}

/// <summary>Something that needs an operator.</summary>
/// <param name="Kind">Its kind.</param>
/// <param name="Subject">The name of what it is about.</param>
/// <param name="Message">What has happened, and what to do if that is more than the command.</param>
/// <param name="Command">The arguments of <c>streamcoord</c> that mend it or show more; null if there are none.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.ClusterProblem")]
internal sealed record ClusterProblem(
    [property: Id(0)] ProblemKind Kind,
    [property: Id(1)] string Subject,
    [property: Id(2)] string Message,
    [property: Id(3)] string? Command
)
{
    /// <summary>
    /// How long it has lasted; null if that is unknown. Unless its source knows, it counts from when a silo first saw it.
    /// </summary>
    [Id(4)]
    public long? AgeMs { get; init; }

    /// <summary>A topic that the message names besides the subject. A reader must be allowed to see it too.</summary>
    [Id(5)]
    public string? Topic { get; init; }
}
