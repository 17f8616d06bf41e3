namespace StreamCoord.Grains.Topics;

/// <summary>An internal znode request failed, or its outcome is unknown.</summary>
[GenerateSerializer, Alias("StreamCoord.TreeRefusedException")]
internal sealed class TreeRefusedException(string message) : OrleansException(message);
