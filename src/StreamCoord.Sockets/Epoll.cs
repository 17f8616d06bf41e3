using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace StreamCoord.Sockets;

/// <summary>What a socket is ready for. The values are those of epoll.</summary>
[Flags]
internal enum Readiness
{
    None = 0,
    Read = 1,
    Write = 4,
}

/// <summary>A Linux epoll instance that lives as long as the process. Thread-safe.</summary>
internal sealed partial class Epoll
{
    private const int CloseOnExec = 0x80000;
    private const int AddOperation = 1;
    private const int ModifyOperation = 3;
    private const int ErrorOrHangUp = 8 | 16;
    private const int OneShot = 1 << 30;
    private const int InterruptedError = 4;

    private readonly int _descriptor = Create(CloseOnExec) is >= 0 and var created ? created : throw LastError("epoll_create1");

    /// <summary>Registers a socket until it is closed.</summary>
    public void Add(SafeSocketHandle socket, int id) => Control(AddOperation, socket, id, Readiness.None);

    /// <summary>Asks for one event, as soon as the socket is ready. Replaces the previous request.</summary>
    public void Arm(SafeSocketHandle socket, int id, Readiness wanted) => Control(ModifyOperation, socket, id, wanted);

    /// <summary>Blocks until the next event. A failed socket is ready for everything, so that its users receive the error.</summary>
    public (int Id, Readiness Ready) Wait()
    {
        Event next;
        while (Wait(_descriptor, out next, count: 1, timeoutMs: -1) != 1)
        {
            if (Marshal.GetLastPInvokeError() != InterruptedError)
            {
                throw LastError("epoll_wait");
            }
        }
        return (next.Id, (next.Events & ErrorOrHangUp) == 0 ? (Readiness)next.Events : Readiness.Read | Readiness.Write);
    }

    private static IOException LastError(string call) => new($"{call}: {Marshal.GetLastPInvokeErrorMessage()}");

    [LibraryImport("libc", EntryPoint = "epoll_create1", SetLastError = true)]
    private static partial int Create(int flags);

    [LibraryImport("libc", EntryPoint = "epoll_ctl", SetLastError = true)]
    private static partial int Control(int epoll, int operation, SafeSocketHandle socket, in Event request);

    [LibraryImport("libc", EntryPoint = "epoll_wait", SetLastError = true)]
    private static partial int Wait(int epoll, out Event next, int count, int timeoutMs);

    private void Control(int operation, SafeSocketHandle socket, int id, Readiness wanted)
    {
        if (Control(_descriptor, operation, socket, new Event { Events = (int)wanted | OneShot, Id = id }) != 0)
        {
            throw LastError("epoll_ctl");
        }
    }

    // The eight bytes of user data begin at 4 on x86 and at 8 on other processors. The id is in the four that both layouts share.
    [StructLayout(LayoutKind.Explicit, Size = 16)]
    private struct Event
    {
        [FieldOffset(0)]
        public int Events;

        [FieldOffset(8)]
        public int Id;
    }
}
