namespace StreamCoord.WebConsole.State;

/// <summary>A part of a page that shows one route of the API.</summary>
internal interface ILivePart
{
    string Path { get; }

    /// <summary>True until the first response for <see cref="Path"/> has arrived.</summary>
    bool IsWaiting { get; }

    void Show(ReadOnlySpan<byte> json);

    void Fail(string message);
}
