namespace StreamCoord.Groups.Consumer;

/// <summary>Compares subscriptions by what decides their topics.</summary>
internal sealed class SameTopics : IEqualityComparer<MemberSubscription>
{
    public static SameTopics Comparer { get; } = new();

    public bool Equals(MemberSubscription? x, MemberSubscription? y) =>
        ReferenceEquals(x, y) || (x is not null && y is not null && x.ReadsTheSameAs(y));

    public int GetHashCode(MemberSubscription obj) =>
        HashCode.Combine(obj.TopicPattern, obj.TopicNames.Count, obj.TopicNames.Count > 0 ? obj.TopicNames[0] : null);
}
