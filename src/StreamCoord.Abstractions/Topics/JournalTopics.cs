namespace StreamCoord.Topics;

/// <summary>The internal topics in which silos record what happened. Like <c>__znodes</c>, they are in no list of topics.</summary>
internal static class JournalTopics
{
    /// <summary>The audit, and the reasons for the service's decisions.</summary>
    public const string Events = "__streamcoord_events";

    /// <summary>Rates, sizes and lag over time.</summary>
    public const string Figures = "__streamcoord_figures";

    /// <summary>Returns whether a topic is one of these. Clients cannot read them, because they describe all resources.</summary>
    public static bool Contains(string topic) => topic is Events or Figures;
}
