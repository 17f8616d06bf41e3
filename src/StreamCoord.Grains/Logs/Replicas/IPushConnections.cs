namespace StreamCoord.Grains.Replicas;

/// <summary>Opens the connections of <see cref="PushLink"/>s. Not registered in an app's own silo, whose listener is the app's.</summary>
internal interface IPushConnections
{
    /// <summary>What another silo must show to connect to this one. It is new in every run.</summary>
    Guid Key { get; }

    /// <summary>Connects to the silo that has given out a key.</summary>
    Task<FrameChannel> ConnectAsync(SiloAddress silo, Guid key);
}
