namespace StreamCoord.Grains.Brokers;

/// <summary>A configuration cannot be changed in part, because it is <see cref="StoredConfig.IsOpaque"/>.</summary>
internal sealed class OpaqueConfigException(string path)
    : Exception(
        $"The settings in the znode {path} cannot be read, so a change would drop them. "
            + "Write the whole znode again with 'streamcoord znodes set', in the form {\"version\":1,\"config\":{\"name\":\"value\"}}."
    );
