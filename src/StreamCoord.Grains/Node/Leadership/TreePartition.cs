namespace StreamCoord.Grains.Leadership;

/// <summary>The only partition of <c>__znodes</c>. Every node has a replica of it, so the leadership table treats it specially.</summary>
internal static class TreePartition
{
    /// <summary>The topic id, the same in every cluster.</summary>
    public static readonly TopicId TopicId = new(new Guid("5a6e6f64-6573-4000-8000-000000000001"));
}
