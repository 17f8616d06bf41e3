namespace StreamCoord.Grains.Startup;

/// <summary>What a host gives to the features: its stores and option objects, at most one of each type. Immutable.</summary>
internal sealed class BrokerSetup(params IReadOnlyList<object?> parts)
{
    public T? Find<T>()
        where T : class => parts.OfType<T>().SingleOrDefault();

    public T Get<T>()
        where T : class => Find<T>() ?? throw new InvalidOperationException($"The host must pass a {typeof(T).Name} to the broker.");

    /// <summary>Returns the defaults if the host has passed no such options.</summary>
    public T OptionsOf<T>()
        where T : class, new() => Find<T>() ?? new T();
}
