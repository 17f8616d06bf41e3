using System.Collections.Immutable;

namespace StreamCoord.Grains.Leadership;

/// <summary>
/// A topic that is kept for an undo still has its rows and replicas, so what a silo has cached under its name would keep working. Every
/// use of such a cache asks here first. Lists only topics that were deleted. Thread-safe.
/// </summary>
internal sealed class TopicBindings
{
    private ImmutableDictionary<TopicId, Binding> _bindings = [];

    /// <summary>False if the topic is hidden, or has returned under another name.</summary>
    public bool Allows(TopicId topicId, string name) => Find(topicId) is not { } binding || binding.Name == name;

    /// <summary>True while the topic is kept without a name.</summary>
    public bool IsHidden(TopicId topicId) => Find(topicId) is { Name: null };

    /// <summary>Returns the last transaction that hid or named the topic, if any.</summary>
    public Zxid? FindLastChange(TopicId topicId) => Find(topicId)?.Zxid;

    /// <summary>Sets a topic's name, or hides it with null, unless a later transaction has already done either.</summary>
    public void Bind(TopicId topicId, string? name, Zxid zxid) =>
        ImmutableInterlocked.AddOrUpdate(ref _bindings, topicId, new Binding(name, zxid), (_, known) =>
            known.Zxid < zxid ? new(name, zxid) : known
        );

    public void Remove(TopicId topicId) => ImmutableInterlocked.TryRemove(ref _bindings, topicId, out _);

    private Binding? Find(TopicId topicId) =>
        Volatile.Read(ref _bindings) is { IsEmpty: false } all && all.TryGetValue(topicId, out Binding? binding) ? binding : null;

    private sealed record Binding(string? Name, Zxid Zxid);
}
