namespace StreamCoord.Log.Scheduling;

/// <summary>The class of the work that the calling thread does. Files need it, and the code between has no use for it.</summary>
internal static class DiskWork
{
    [ThreadStatic]
    private static DiskClass _current;

    public static DiskClass Current => _current;

    /// <summary>Sets the class until the result is disposed.</summary>
    public static Scope As(DiskClass kind)
    {
        var scope = new Scope(_current);
        _current = kind;
        return scope;
    }

    internal readonly ref struct Scope(DiskClass previous) : IDisposable
    {
        public void Dispose() => _current = previous;
    }
}
